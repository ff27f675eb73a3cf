# The cluster words on Kubernetes, written by gstorm deploy render k8s. The pods need an image that has gstorm
# and everything that the components of topologies need (docs/operate/deploy.md says how to make one).
#
# The agents need the secret gstorm-words-keys with ca.pem cert.pem gossip.key key.pem tokens.
# This manifest does not have the secret, so applying it doesn't change the keys. gstorm deploy render k8s --with-secrets adds it.

# Agents find each other through this service. It has the addresses of all pods, including those that are not yet ready.
apiVersion: v1
kind: Service
metadata:
  name: gstorm-words
  namespace: storm
  labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
  ports:
    - {name: api, port: 7760, targetPort: api}
    - {name: gossip-tcp, port: 7761, targetPort: gossip-tcp, protocol: TCP}
    - {name: gossip-udp, port: 7761, targetPort: gossip-udp, protocol: UDP}
---
# Kubernetes may evict only one agent at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gstorm-words
  namespace: storm
  labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gstorm-words
  namespace: storm
  labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
spec:
  serviceName: gstorm-words
  replicas: 3
  # All pods start together, because the first agents wait for each other. Updates still restart one pod after the other.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
  template:
    metadata:
      labels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
    spec:
      # The environment variables that Kubernetes sets for services look like settings of gstorm.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: gstorm, app.kubernetes.io/instance: gstorm-words}
      containers:
        - name: agent
          image: "gstorm:1"
          command: ["gstorm", "agent"]
          args:
            - "--data=/var/lib/gstorm"
            - "--bind=:7760"
            - "--gossip=$(POD_IP)"
            - "--advertise=$(POD_NAME).gstorm-words.storm.svc:7760"
            - "--join=gstorm-words.storm.svc"
            - "--expect=3"
            - "--voters=3"
            - "--cluster=words"
            - "--name=$(POD_NAME)"
            - "--slots=8"
            - "--ca=/etc/gstorm/ca.pem"
            - "--cert=/etc/gstorm/cert.pem"
            - "--key=/etc/gstorm/key.pem"
            - "--gossip-key=/etc/gstorm/gossip.key"
            - "--tokens=/etc/gstorm/tokens"
            - "--log-format=json"
          env:
            # Workers end with their pod, so they move to other pods first, and so does the state.
            - {name: GSTORM_ON_STOP, value: hand-over}
            # For commands by kubectl exec.
            - {name: GSTORM_CA, value: /etc/gstorm/ca.pem}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: api, containerPort: 7760}
            - {name: gossip-tcp, containerPort: 7761, protocol: TCP}
            - {name: gossip-udp, containerPort: 7761, protocol: UDP}
          # An agent is ready while it is a member of a cluster with a leader. It is alive while it answers, because killing it when
          # it can't reach the others would make things worse.
          startupProbe: {httpGet: {path: /v1/health/live, port: api, scheme: HTTPS}, periodSeconds: 2, failureThreshold: 60}
          readinessProbe: {httpGet: {path: /v1/health, port: api, scheme: HTTPS}, periodSeconds: 5, timeoutSeconds: 3}
          livenessProbe: {httpGet: {path: /v1/health/live, port: api, scheme: HTTPS}, periodSeconds: 20, timeoutSeconds: 10}
          # For the agent, its workers and their components, from the agents' settings cpu and memory. There is no memory limit,
          # because Kubernetes would kill all of them if one component reached it.
          resources:
            requests: {cpu: 1000m, memory: 1024Mi}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/gstorm}
            - {name: keys, mountPath: /etc/gstorm, readOnly: true}
      volumes:
        - {name: keys, secret: {secretName: gstorm-words-keys, defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: "10Gi"
