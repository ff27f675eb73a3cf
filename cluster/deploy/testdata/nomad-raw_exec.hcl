# The cluster words under Nomad, written by gstorm deploy render nomad: at most one agent on each client.
# Nomad limits each agent with all its topologies to 1024 MB of memory. agent: {memory: MB} in the cluster's file sets that.
# Each client needs /usr/local/bin/gstorm, everything that the components of topologies need, and the plugin raw_exec.
#
# The keys come from the variable nomad/jobs/gstorm-words, whose items are ca_pem cert_pem gossip_key key_pem tokens.
# With --with-secrets they are in this file instead. Then everybody who can read the job can read them.
job "gstorm-words" {
  type        = "service"
  datacenters = ["*"]

  constraint {
    distinct_hosts = true
  }

  # Agents find each other by these addresses.
  constraint {
    attribute = "${attr.unique.network.ip-address}"
    operator  = "set_contains_any"
    value     = "10.0.0.1,10.0.0.2,10.0.0.3"
  }

  # Updates restart one agent after the other. Each waits until the previous one is healthy.
  update {
    max_parallel     = 1
    min_healthy_time = "10s"
    healthy_deadline = "5m"
  }

  group "agents" {
    # Lower it by one at a time, so that the voters keep their quorum.
    count = 3

    # An agent is always restarted on the same client, because its data is there.
    restart {
      attempts = 10
      interval = "5m"
      delay    = "5s"
      mode     = "delay"
    }

    # An agent continues while Nomad has lost the connection to its client. Otherwise Nomad would end it when the client is back.
    disconnect {
      lost_after = "24h"
      replace    = false
    }

    network {
      mode = "host"

      port "api" {
        static = 7760
      }

      port "gossip" {
        static = 7761
      }
    }

    service {
      name     = "gstorm-words"
      port     = "api"
      provider = "nomad"

      check {
        type            = "http"
        protocol        = "https"
        tls_skip_verify = true
        path            = "/v1/health"
        interval        = "10s"
        timeout         = "3s"
      }
    }

    task "agent" {
      driver       = "raw_exec"
      kill_timeout = "60s"

      env {
        # Workers end with their task, so they move to other clients first, and so does the state.
        GSTORM_ON_STOP = "hand-over"
      }

      config {
        command = "/usr/local/bin/gstorm"
        args = [
          "agent",
          "--data=/var/lib/gstorm",
          "--bind=${NOMAD_IP_api}",
          "--join=10.0.0.1,10.0.0.2,10.0.0.3",
          "--expect=3",
          "--voters=3",
          "--cluster=words",
          "--name=${node.unique.name}",
          "--slots=8",
          "--ca=${NOMAD_SECRETS_DIR}/ca.pem",
          "--cert=${NOMAD_SECRETS_DIR}/cert.pem",
          "--key=${NOMAD_SECRETS_DIR}/key.pem",
          "--gossip-key=${NOMAD_SECRETS_DIR}/gossip.key",
          "--tokens=${NOMAD_SECRETS_DIR}/tokens",
          "--log-format=json",
        ]
      }

      template {
        destination = "secrets/ca.pem"
        perms       = "0600"
        change_mode = "noop"
        data        = <<EOH
{{ with nomadVar "nomad/jobs/gstorm-words" }}{{ .ca_pem }}{{ end }}
EOH
      }

      template {
        destination = "secrets/cert.pem"
        perms       = "0600"
        change_mode = "noop"
        data        = <<EOH
{{ with nomadVar "nomad/jobs/gstorm-words" }}{{ .cert_pem }}{{ end }}
EOH
      }

      template {
        destination = "secrets/gossip.key"
        perms       = "0600"
        change_mode = "noop"
        data        = <<EOH
{{ with nomadVar "nomad/jobs/gstorm-words" }}{{ .gossip_key }}{{ end }}
EOH
      }

      template {
        destination = "secrets/key.pem"
        perms       = "0600"
        change_mode = "noop"
        data        = <<EOH
{{ with nomadVar "nomad/jobs/gstorm-words" }}{{ .key_pem }}{{ end }}
EOH
      }

      template {
        destination = "secrets/tokens"
        perms       = "0600"
        change_mode = "noop"
        data        = <<EOH
{{ with nomadVar "nomad/jobs/gstorm-words" }}{{ .tokens }}{{ end }}
EOH
      }

      # For the agent, its workers and their components, from the agents' settings cpu and memory. Nomad uses MHz: a core
      # counts as 1000. Memory is also a limit: above it, the kernel kills one of these processes.
      resources {
        cpu    = 1000
        memory = 1024
      }
    }
  }
}
