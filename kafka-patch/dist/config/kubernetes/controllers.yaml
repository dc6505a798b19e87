# Generated from the defaults of the Helm chart in config/kubernetes/chart.
# Each controller runs in a zone of its own. RACKSPAN_CONTROLLERS in the ConfigMap kafka-node lists them.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka-controller
  labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}
  annotations: {rackspan.io/revision: "a7f109550127", rackspan.io/defaults: "6"}
spec:
  serviceName: kafka-controllers
  replicas: 3
  podManagementPolicy: Parallel  # the controllers need each other to become ready
  # A rolling update of a Parallel set can stop one controller while another is down, which loses the quorum.
  updateStrategy: {type: OnDelete, rollingUpdate: null}  # null lets kubectl apply convert an existing set
  selector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller, rackspan.io/defaults: "6"}
      annotations:
        rackspan.io/settings: "3a47eb1c302b"  # changes with the ConfigMap kafka-node
    spec:
      terminationGracePeriodSeconds: 120
      automountServiceAccountToken: false
      enableServiceLinks: false  # the service `kafka` would set KAFKA_PORT, which the image reads as a setting
      securityContext: {"fsGroup":1000,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":1000,"runAsNonRoot":true,"runAsUser":1000,"seccompProfile":{"type":"RuntimeDefault"}}
      affinity:
        podAntiAffinity:  # at most one per machine
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}}
      topologySpreadConstraints:  # one per zone; without minDomains, two share a zone whenever only two zones have machines
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, minDomains: 3, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}}
      containers:
        - name: kafka
          image: "rackspan:4.3.1-6"
          imagePullPolicy: IfNotPresent
          ports: [{name: controller, containerPort: 9093}, {name: metrics, containerPort: 7071}]
          env:
            - {name: CLUSTER_ID, valueFrom: {configMapKeyRef: {name: kafka-cluster-id, key: CLUSTER_ID}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            # Kubernetes sets this label from 1.35. Without it the rack is empty, which counts as unknown.
            - {name: KAFKA_BROKER_RACK, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: KAFKA_PROCESS_ROLES, value: controller}
            - {name: KAFKA_LISTENERS, value: "CONTROLLER://:9093"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "CONTROLLER://$(POD_NAME).kafka-controllers:9093"}
            - {name: KAFKA_HEAP_OPTS, value: "-Xms512m -Xmx512m"}
          envFrom:
            - {configMapRef: {name: kafka-node}}
          resources: {"limits":{"memory":"1Gi"},"requests":{"cpu":"500m","memory":"1Gi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          startupProbe: {exec: {command: [/opt/kafka/docker/healthcheck.sh]}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 180}  # allows 30 minutes for log recovery
          # Ready means that the next pod can stop. The delay lets DNS caches forget this pod's previous address first.
          readinessProbe: {exec: {command: [/opt/kafka/docker/readiness.sh]}, initialDelaySeconds: 45, periodSeconds: 10, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: controller}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}  # only the port, so that a slow node is not killed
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
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: "10Gi"}}}
