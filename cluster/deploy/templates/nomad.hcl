# The cluster {{.Cluster}} under Nomad, written by gstorm deploy render nomad: at most one agent on each client.
# Nomad limits each agent with all its topologies to {{.Memory}} MB of memory. agent: {memory: MB} in the cluster's file sets that.
{{- if eq .Driver "docker"}}
# The image needs gstorm and everything that the components of topologies need (docs/operate/deploy.md says how to make one). Each
# client needs a host volume gstorm-data, which the image's user {{.User}} can write to.
{{- else}}
# Each client needs {{.Paths.Binary}}, everything that the components of topologies need, and the plugin raw_exec.
{{- end}}
{{- if and .Secrets (not .With)}}
#
# The keys come from the variable {{.Variable}}, whose items are{{range .Secrets}} {{key .Name}}{{end}}.
# With --with-secrets they are in this file instead. Then everybody who can read the job can read them.
{{- end}}
job "{{.Name}}" {
  type        = "service"
  datacenters = ["*"]

  constraint {
    distinct_hosts = true
  }
{{- if .Hosts}}

  # Agents find each other by these addresses.
  constraint {
    attribute = "${attr.unique.network.ip-address}"
    operator  = "set_contains_any"
    value     = {{quote .Hosts}}
  }
{{- end}}

  # Updates restart one agent after the other. Each waits until the previous one is healthy.
  update {
    max_parallel     = 1
    min_healthy_time = "10s"
    healthy_deadline = "5m"
  }

  group "agents" {
    # Lower it by one at a time, so that the voters keep their quorum.
    count = {{.Replicas}}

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
        static = {{.Port}}
      }

      port "gossip" {
        static = {{.Gossip}}
      }
    }

    service {
      name     = "{{.Name}}"
      port     = "api"
      provider = "nomad"

      check {
        type            = "http"
        protocol        = "{{if eq .Scheme "HTTPS"}}https{{else}}http{{end}}"
        tls_skip_verify = true
        path            = "/v1/health"
        interval        = "10s"
        timeout         = "3s"
      }
    }
{{- if eq .Driver "docker"}}

    volume "data" {
      type   = "host"
      source = "gstorm-data"
    }
{{- end}}

    task "agent" {
      driver       = "{{.Driver}}"
      kill_timeout = "60s"

      env {
        # Workers end with their task, so they move to other clients first, and so does the state.
        GSTORM_ON_STOP = "hand-over"
{{- if .Offers}}
        # The agent offers the scheduler as much memory as Nomad allows it.
        GSTORM_MEMORY = "${NOMAD_MEMORY_LIMIT}"
{{- end}}
      }

      config {
{{- if eq .Driver "docker"}}
        image        = {{quote (config .Image)}}
        network_mode = "host"
        command      = "gstorm"
{{- else}}
        command = {{quote .Paths.Binary}}
{{- end}}
        args = [
          "agent",
{{- range .Args}}
          {{quote .}},
{{- end}}
        ]
      }
{{- if eq .Driver "docker"}}

      volume_mount {
        volume      = "data"
        destination = "{{.Paths.Data}}"
      }
{{- end}}
{{- if not .Hosts}}

      # The service has an allocation before its task starts, so an agent finds all that have started before it.
      template {
        destination = "local/join"
        env         = true
        change_mode = "noop"
        data        = <<EOH
GSTORM_JOIN={{"{{"}} range nomadService "{{.Name}}" }}{{"{{ .Address }},{{ end }}"}}
EOH
      }
{{- end}}
{{- if eq .Replicas 1}}

      # Only the first allocation may start the cluster. Those that a higher count adds join it.
      template {
        destination = "local/bootstrap"
        env         = true
        change_mode = "noop"
        data        = <<EOH
GSTORM_BOOTSTRAP={{`{{ eq (env "NOMAD_ALLOC_INDEX") "0" }}`}}
EOH
      }
{{- end}}
{{- if .Bucket}}

      # For the bucket: the items AWS_* of the variable {{.Variable}}, if it exists, become environment variables.
      template {
        destination = "secrets/bucket"
        env         = true
        change_mode = "noop"
        data        = <<EOH
{{"{{"}} if nomadVarExists "{{.Variable}}" }}{{"{{"}} with nomadVar "{{.Variable}}" }}{{`{{ range .Tuples }}
{{ if .K | regexMatch "^AWS_" }}{{ .K }}={{ .V | toJSON }}{{ end }}
{{ end }}{{ end }}{{ end }}`}}
EOH
      }
{{- end}}
{{- range .Secrets}}

      template {
        destination = "secrets/{{.Name}}"
        perms       = "0600"
{{- if eq $.Driver "docker"}}
        uid         = {{$.User}}
        gid         = {{$.User}}
{{- end}}
        change_mode = "noop"
        data        = <<EOH
{{if $.With}}{{literal .Text}}{{else}}{{"{{"}} with nomadVar "{{$.Variable}}" }}{{"{{"}} .{{key .Name}} }}{{"{{"}} end }}
{{end}}EOH
      }
{{- end}}

      # For the agent, its workers and their components, from the agents' settings cpu and memory. Nomad uses MHz: a core
      # counts as 1000. Memory is also a limit: above it, the kernel kills one of these processes.
      resources {
        cpu    = {{.CPU}}
        memory = {{.Memory}}
      }
    }
  }
}
