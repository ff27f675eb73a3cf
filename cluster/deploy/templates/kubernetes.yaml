# The cluster {{.Cluster}} on Kubernetes, written by gstorm deploy render k8s. The pods need an image that has gstorm
# and everything that the components of topologies need (docs/operate/deploy.md says how to make one).
{{- if and .Secrets (not .With)}}
#
# The agents need the secret {{.Name}}-keys with{{range .Secrets}} {{.Name}}{{end}}.
# This manifest does not have the secret, so applying it doesn't change the keys. gstorm deploy render k8s --with-secrets adds it.
{{- end}}
{{- if and .Secrets .With}}
apiVersion: v1
kind: Secret
metadata:
  name: {{.Name}}-keys
  namespace: {{.Namespace}}
  labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
type: Opaque
data:
{{- range .Secrets}}
  {{.Name}}: {{.Base64}}
{{- end}}
---
{{- end}}

# Agents find each other through this service. It has the addresses of all pods, including those that are not yet ready.
apiVersion: v1
kind: Service
metadata:
  name: {{.Name}}
  namespace: {{.Namespace}}
  labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
  ports:
    - {name: api, port: {{.Port}}, targetPort: api}
    - {name: gossip-tcp, port: {{.Gossip}}, targetPort: gossip-tcp, protocol: TCP}
    - {name: gossip-udp, port: {{.Gossip}}, targetPort: gossip-udp, protocol: UDP}
---
# Kubernetes may evict only one agent at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{.Name}}
  namespace: {{.Namespace}}
  labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{.Name}}
  namespace: {{.Namespace}}
  labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
spec:
  serviceName: {{.Name}}
  replicas: {{.Replicas}}
  # All pods start together, because the first agents wait for each other. Updates still restart one pod after the other.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
    spec:
      # The environment variables that Kubernetes sets for services look like settings of gstorm.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: {{.User}}
        runAsGroup: {{.User}}
        fsGroup: {{.User}}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: {{.Name}}}
      containers:
        - name: agent
          image: {{quote .Image}}
          command: ["gstorm", "agent"]
          args:
{{- range .Args}}
            - {{quote .}}
{{- end}}
          env:
            # Workers end with their pod, so they move to other pods first, and so does the state.
            - {name: GSTORM_ON_STOP, value: hand-over}
{{- if eq .Scheme "HTTPS"}}
            # For commands by kubectl exec.
            - {name: GSTORM_CA, value: {{.Paths.Config}}/ca.pem}
{{- end}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: api, containerPort: {{.Port}}}
            - {name: gossip-tcp, containerPort: {{.Gossip}}, protocol: TCP}
            - {name: gossip-udp, containerPort: {{.Gossip}}, protocol: UDP}
          # An agent is ready while it is a member of a cluster with a leader. It is alive while it answers, because killing it when
          # it can't reach the others would make things worse.
          startupProbe: {httpGet: {path: /v1/health/live, port: api, scheme: {{.Scheme}}}, periodSeconds: 2, failureThreshold: 60}
          readinessProbe: {httpGet: {path: /v1/health, port: api, scheme: {{.Scheme}}}, periodSeconds: 5, timeoutSeconds: 3}
          livenessProbe: {httpGet: {path: /v1/health/live, port: api, scheme: {{.Scheme}}}, periodSeconds: 20, timeoutSeconds: 10}
          # For the agent, its workers and their components, from the agents' settings cpu and memory. There is no memory limit,
          # because Kubernetes would kill all of them if one component reached it.
          resources:
            requests: {cpu: {{.CPU}}m, memory: {{.Memory}}Mi}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: {{.Paths.Data}}}
{{- if .Secrets}}
            - {name: keys, mountPath: {{.Paths.Config}}, readOnly: true}
      volumes:
        - {name: keys, secret: {secretName: {{.Name}}-keys, defaultMode: 0440}}
{{- end}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{quote .Storage}}
