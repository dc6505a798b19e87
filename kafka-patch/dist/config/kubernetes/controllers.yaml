# Three controllers in three zones. RACKSPAN_CONTROLLERS in cluster.yaml lists them.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka-controller, labels: {app.kubernetes.io/name: kafka}}
spec:
  serviceName: kafka-controllers
  replicas: 3
  podManagementPolicy: Parallel  # the controllers need each other to become ready
  # A rolling update of a Parallel set can stop one controller while another is down, which loses the quorum.
  updateStrategy: {type: OnDelete, rollingUpdate: null}  # null lets kubectl apply convert an existing set
  selector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}
  template:
    metadata: {labels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false  # the service `kafka` would set KAFKA_PORT, which the image reads as a setting
      terminationGracePeriodSeconds: 120
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:  # at most one per machine
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}}
      topologySpreadConstraints:  # one per zone; without minDomains, two share a zone whenever only two zones have machines
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, minDomains: 3, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: controller}}}
      containers:
        - name: kafka
          image: rackspan:4.3.1-4
          ports: [{name: controller, containerPort: 9093}, {name: metrics, containerPort: 7071}]
          envFrom: [{configMapRef: {name: kafka-node}}]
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
          resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 1Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          startupProbe: {exec: {command: [/opt/kafka/docker/healthcheck.sh]}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 180}  # allows 30 minutes for log recovery
          readinessProbe: {exec: {command: [/opt/kafka/docker/healthcheck.sh]}, periodSeconds: 10, timeoutSeconds: 5}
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
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
