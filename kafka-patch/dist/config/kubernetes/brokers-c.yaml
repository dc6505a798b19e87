# Generated from the defaults of the Helm chart in config/kubernetes/chart.
# The brokers of one zone, which is their rack.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka-c
  labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}
  annotations: {rackspan.io/revision: "a7f109550127"}
spec:
  serviceName: kafka-brokers
  replicas: 2
  ordinals: {start: 300}  # the number in a pod's name is its node id
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}  # rolling updates would restart a broker in every zone at once, so the roller does it
  selector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker, zone: "zone-c"}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker, zone: "zone-c", rackspan.io/defaults: "6"}
      annotations:
        rackspan.io/settings: "3a47eb1c302b"  # changes with the ConfigMap kafka-node
    spec:
      terminationGracePeriodSeconds: 420  # a broker waits up to 5 minutes for a controller, then flushes its logs
      automountServiceAccountToken: false
      enableServiceLinks: false  # the service `kafka` would set KAFKA_PORT, which the image reads as a setting
      securityContext: {"fsGroup":1000,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":1000,"runAsNonRoot":true,"runAsUser":1000,"seccompProfile":{"type":"RuntimeDefault"}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: ["zone-c"]}]}]
        podAntiAffinity:  # at most one per machine
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}}}
      containers:
        - name: kafka
          image: "rackspan:4.3.1-6"
          imagePullPolicy: IfNotPresent
          ports: [{name: kafka, containerPort: 9092}, {name: metrics, containerPort: 7071}]
          env:
            - {name: CLUSTER_ID, valueFrom: {configMapKeyRef: {name: kafka-cluster-id, key: CLUSTER_ID}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: KAFKA_PROCESS_ROLES, value: broker}
            - {name: KAFKA_BROKER_RACK, value: "zone-c"}
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD_NAME).kafka-brokers.$(POD_NAMESPACE).svc:9092"}
            - {name: KAFKA_HEAP_OPTS, value: "-Xms1g -Xmx1g"}
          envFrom:
            - {configMapRef: {name: kafka-node}}
          resources: {"limits":{"memory":"2Gi"},"requests":{"cpu":"500m","memory":"2Gi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          startupProbe: {exec: {command: [/opt/kafka/docker/healthcheck.sh]}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 180}  # allows 30 minutes for log recovery
          # Ready means that the next pod can stop. The delay lets DNS caches forget this pod's previous address first.
          readinessProbe: {exec: {command: [/opt/kafka/docker/readiness.sh]}, initialDelaySeconds: 45, periodSeconds: 10, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: kafka}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}  # only the port, so that a slow node is not killed
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: temporary, mountPath: /tmp}
            - {name: logs, mountPath: /opt/kafka/logs}
            - {name: logging, mountPath: /mnt/shared/config, readOnly: true}
      volumes:
        - {name: temporary, emptyDir: {}}
        - {name: logs, emptyDir: {sizeLimit: 2Gi}}  # holds only the GC log
        - {name: logging, configMap: {name: kafka-logging}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: "100Gi"}}}
