# Rules for the Prometheus JMX exporter agent. Metrics keep the type and name of their MBean, including the case.
# The rules and the dashboard in monitoring/ depend on these names.
lowercaseOutputName: false
lowercaseOutputLabelNames: true
includeObjectNames:
  - "kafka.cluster:type=Partition,*"
  - "kafka.log:type=LogManager,name=LogDirectory*,*"
  - "kafka.server:type=ReplicaManager,*"
  - "kafka.server:type=ProduceAcks,*"
  - "kafka.server:type=BrokerTopicMetrics,*"
  - "kafka.server:type=DelayedOperationPurgatory,*"
  - "kafka.controller:type=KafkaController,*"
  - "kafka.network:type=RequestMetrics,name=ErrorsPerSec,*"
  - "kafka.network:type=RequestMetrics,name=RequestsPerSec,request=Produce,*"
  - "kafka.server:type=raft-metrics"
  - "kafka.server:type=MetadataLoader,name=FinalizedLevel,*"
  - "java.lang:type=Memory"
rules:
  - pattern: kafka.cluster<type=Partition, name=(\w+), topic=(.+), partition=(\d+)><>Value
    name: kafka_cluster_Partition_$1
    type: GAUGE
    labels: { topic: "$2", partition: "$3" }
  - pattern: kafka.server<type=ReplicaManager, name=(\w+), topic=(.+)><>Count
    name: kafka_server_ReplicaManager_$1_total
    type: COUNTER
    labels: { topic: "$2" }
  - pattern: kafka.server<type=ReplicaManager, name=(\w+)><>Value
    name: kafka_server_ReplicaManager_$1
    type: GAUGE
  - pattern: kafka.server<type=ReplicaManager, name=(\w+)><>Count
    name: kafka_server_ReplicaManager_$1_total
    type: COUNTER
  - pattern: kafka.log<type=LogManager, name=(LogDirectory\w+), logDirectory="?(.+?)"?><>Value
    name: kafka_log_LogManager_$1
    type: GAUGE
    labels: { directory: "$2" }
  - pattern: kafka.server<type=ProduceAcks, name=RequestsPerSec, acks=(.+)><>Count
    name: kafka_server_ProduceAcks_Requests_total
    type: COUNTER
    labels: { acks: "$1" }
  - pattern: kafka.server<type=ProduceAcks, name=LatencyMs, acks=(.+)><>Count
    name: kafka_server_ProduceAcks_LatencyMs_count
    type: COUNTER
    labels: { acks: "$1" }
  - pattern: kafka.server<type=ProduceAcks, name=LatencyMs, acks=(.+)><>(Mean|Max|50thPercentile|95thPercentile|99thPercentile|999thPercentile)
    name: kafka_server_ProduceAcks_LatencyMs
    type: GAUGE
    labels: { acks: "$1", stat: "$2" }
  - pattern: kafka.network<type=RequestMetrics, name=ErrorsPerSec, request=(\w+), error=(\w+)><>Count
    name: kafka_network_RequestMetrics_Errors_total
    type: COUNTER
    labels: { request: "$1", error: "$2" }
  - pattern: kafka.network<type=RequestMetrics, name=RequestsPerSec, request=(\w+), version=(\d+)><>Count
    name: kafka_network_RequestMetrics_Requests_total
    type: COUNTER
    labels: { request: "$1", version: "$2" }
  - pattern: kafka.server<type=BrokerTopicMetrics, name=(\w+), topic=(.+)><>Count
    name: kafka_server_BrokerTopicMetrics_$1_total
    type: COUNTER
    labels: { topic: "$2" }
  - pattern: kafka.server<type=BrokerTopicMetrics, name=(\w+)><>Count
    name: kafka_server_BrokerTopicMetrics_$1_total
    type: COUNTER
  - pattern: kafka.server<type=DelayedOperationPurgatory, name=(\w+), delayedOperation=(\w+)><>Value
    name: kafka_server_DelayedOperationPurgatory_$1
    type: GAUGE
    labels: { operation: "$2" }
  - pattern: kafka.controller<type=KafkaController, name=(\w+), topic=(.+)><>Value
    name: kafka_controller_KafkaController_$1
    type: GAUGE
    labels: { topic: "$2" }
  - pattern: kafka.controller<type=KafkaController, name=(\w+)><>Value
    name: kafka_controller_KafkaController_$1
    type: GAUGE
  - pattern: kafka.server<type=MetadataLoader, name=FinalizedLevel, featureName=(.+)><>Value
    name: kafka_server_MetadataLoader_FinalizedLevel
    type: GAUGE
    labels: { feature: "$1" }
  - pattern: kafka.server<type=raft-metrics><>(current-leader|current-epoch|high-watermark|log-end-offset)
    name: kafka_server_raft_$1
    type: GAUGE
  - pattern: java.lang<type=Memory><HeapMemoryUsage>used
    name: jvm_heap_used_bytes
    type: GAUGE
