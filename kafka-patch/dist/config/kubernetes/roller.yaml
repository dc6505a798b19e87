# Generated from the defaults of the Helm chart in config/kubernetes/chart.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kafka-roller}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kafka-roller}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [pods], verbs: [list, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [kafka-cluster-id]}
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}  # Kubernetes cannot limit this verb to a name
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kafka-roller}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kafka-roller}
subjects: [{kind: ServiceAccount, name: kafka-roller}]
---
# The roller restarts outdated pods one at a time, when kafka-racks.sh ok-to-stop and the disruption budgets allow it.
# It also creates the ConfigMap kafka-cluster-id for a new cluster. It is ready when all pods are up to date and ready.
apiVersion: apps/v1
kind: Deployment
metadata: {name: kafka-roller, labels: {app.kubernetes.io/name: kafka-roller}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  progressDeadlineSeconds: 86400
  selector: {matchLabels: {app.kubernetes.io/name: kafka-roller}}
  template:
    metadata: {labels: {app.kubernetes.io/name: kafka-roller}}
    spec:
      serviceAccountName: kafka-roller
      enableServiceLinks: false  # the service `kafka` would set KAFKA_PORT, which the image reads as a setting
      securityContext: {"fsGroup":1000,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":1000,"runAsNonRoot":true,"runAsUser":1000,"seccompProfile":{"type":"RuntimeDefault"}}
      containers:
        - name: roller
          image: "rackspan:4.3.1-6"
          imagePullPolicy: IfNotPresent
          args: [kafka-run-class.sh, io.rackspan.tools.kubernetes.Roller, --bootstrap-server, "kafka-brokers:9092"]
          env:
            - {name: RACKSPAN_REVISION, value: "a7f109550127"}
            - {name: LOG_DIR, value: /tmp}
            - {name: KAFKA_HEAP_OPTS, value: "-XX:MaxRAMPercentage=60"}
            - {name: KAFKA_JVM_PERFORMANCE_OPTS, value: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:+ExitOnOutOfMemoryError -Dsun.net.inetaddr.ttl=5"}
          resources: {"limits":{"memory":"512Mi"},"requests":{"cpu":"50m","memory":"256Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          readinessProbe: {exec: {command: [test, -e, /tmp/up-to-date]}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 1}
          volumeMounts:
            - {name: temporary, mountPath: /tmp}
      volumes:
        - {name: temporary, emptyDir: {}}
