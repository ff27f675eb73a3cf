# Gives the Deployment orders as many pods as its topology wants. The topology needs gstorm.autoscale.max.tasks.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: orders
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: orders}
  minReplicas: 1
  maxReplicas: 8
  metrics:
    - type: External
      external:
        metric:
          name: gstorm_topology_wanted_workers
          selector: {matchLabels: {topology: orders}}
        target: {type: AverageValue, averageValue: "1"}
  behavior:
    scaleDown: {stabilizationWindowSeconds: 300}
