# Generated from the defaults of the Helm chart in config/kubernetes/chart.
# Create the policy before you apply this file:
#
#     kubectl create configmap kafka-autopilot --from-file=policy.yaml
#
# One autopilot in each of two zones that have brokers.
apiVersion: apps/v1
kind: Deployment
metadata: {name: kafka-autopilot, labels: {app.kubernetes.io/name: kafka-autopilot}}
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}  # no zone is free for a third pod
  selector: {matchLabels: {app.kubernetes.io/name: kafka-autopilot}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kafka-autopilot}
      annotations: {rackspan.io/policy: "6ad28b1b6709"}  # it reads the policy at its start
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false  # the service `kafka` would set KAFKA_PORT, which the image reads as a setting
      securityContext: {"fsGroup":1000,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":1000,"runAsNonRoot":true,"runAsUser":1000,"seccompProfile":{"type":"RuntimeDefault"}}
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}}}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka-autopilot}}}
      containers:
        - name: autopilot
          image: "rackspan:4.3.1-6"
          imagePullPolicy: IfNotPresent
          args: [kafka-racks.sh, autopilot, --policy, /etc/autopilot/policy.yaml, --bootstrap-server, "kafka-brokers:9092"]
          env:
            - {name: LOG_DIR, value: /tmp}
            - {name: KAFKA_HEAP_OPTS, value: "-XX:MaxRAMPercentage=60"}
            - {name: KAFKA_OPTS, value: "-javaagent:/opt/kafka/libs/jmx_prometheus_javaagent-1.0.1.jar=7072:/opt/kafka/config/jmx-exporter.yml"}
          ports: [{name: metrics, containerPort: 7072}]
          resources: {"limits":{"memory":"512Mi"},"requests":{"cpu":"100m","memory":"512Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          volumeMounts:
            - {name: policy, mountPath: /etc/autopilot, readOnly: true}
            - {name: temporary, mountPath: /tmp}
      volumes:
        - {name: policy, configMap: {name: kafka-autopilot}}
        - {name: temporary, emptyDir: {}}
