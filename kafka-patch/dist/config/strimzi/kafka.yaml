# Three controllers and six brokers in three zones, for Strimzi 1.2. See docs/operations/strimzi.md. Build and push the
# image, and create the rules of the metrics exporter first:
#
#     kubectl create configmap rackspan-metrics --from-file=config/jmx-exporter.yml
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: rackspan}
spec:
  kafka:
    version: 4.3.1
    image: rackspan-strimzi:4.3.1-6
    rack: {type: topology-label, topologyKey: topology.kubernetes.io/zone}
    listeners:  # any type other than internal needs `configuration: {publishNotReadyAddresses: true}`
      - name: plain
        port: 9092
        type: internal
        tls: false
        networkPolicyPeers: [{podSelector: {}}]  # it has no authentication, so only this namespace may reach it
    config:
      min.insync.racks: 2  # becomes the cluster default at the first start; later, change it with kafka-configs.sh
      min.insync.replicas: 2
      default.replication.factor: 3
    metricsConfig:
      type: jmxPrometheusExporter
      valueFrom: {configMapKeyRef: {name: rackspan-metrics, key: jmx-exporter.yml}}
    readinessProbe: {initialDelaySeconds: 15, timeoutSeconds: 10}
  entityOperator:
    topicOperator: {}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: controllers, labels: {strimzi.io/cluster: rackspan}}
spec:
  replicas: 3
  roles: [controller]
  storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 10Gi, kraftMetadata: shared}]}
  resources: {requests: {cpu: 250m, memory: 1Gi}, limits: {memory: 1Gi}}
  template:
    kafkaContainer:
      env: [{name: RACKSPAN_DYNAMIC_QUORUM, value: "true"}]
    pod:
      terminationGracePeriodSeconds: 420
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {strimzi.io/cluster: rackspan, strimzi.io/pool-name: controllers}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: brokers, labels: {strimzi.io/cluster: rackspan}}
spec:
  replicas: 6
  roles: [broker]
  storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 100Gi, kraftMetadata: shared}]}
  resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 2Gi}}
  template:
    pod:
      terminationGracePeriodSeconds: 420  # a broker waits up to 5 minutes for a controller, then flushes its logs
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {strimzi.io/cluster: rackspan, strimzi.io/pool-name: brokers}}
      affinity:
        podAntiAffinity:  # at most one broker per machine
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {strimzi.io/cluster: rackspan, strimzi.io/pool-name: brokers}}
