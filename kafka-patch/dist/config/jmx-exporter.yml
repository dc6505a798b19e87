# Rules for the Prometheus JMX exporter agent. The first group keeps the case of its MBeans, and the alerts and the
# dashboard in monitoring/ depend on that. The agent gives a value only one name, so monitoring/rackspan-lowercase.yml
# adds the lower-case names of that group in Prometheus.
lowercaseOutputName: false
lowercaseOutputLabelNames: true
includeObjectNames:
  - "kafka.cluster:type=Partition,*"
  - "kafka.log:type=LogManager,name=LogDirectory*,*"
  - "kafka.server:type=ReplicaManager,*"
  - "kafka.server:type=ProduceAcks,*"
  - "kafka.server:type=Readiness,*"
  - "kafka.server:type=BrokerTopicMetrics,*"
  - "kafka.server:type=DelayedOperationPurgatory,*"
  - "kafka.controller:type=KafkaController,*"
  - "kafka.network:type=RequestMetrics,name=ErrorsPerSec,*"
  - "kafka.network:type=RequestMetrics,name=RequestsPerSec,request=Produce,*"
  - "kafka.server:type=raft-metrics"
  - "kafka.server:type=MetadataLoader,name=FinalizedLevel,*"
  - "kafka.tools:type=Autopilot,*"
  - "java.lang:type=Memory"
  - "kafka.server:type=KafkaServer,name=BrokerState"
  - "kafka.log:type=LogManager,name=OfflineLogDirectoryCount"
  - "kafka.log:type=Log,name=Size,*"
  - "kafka.log:type=LogCleaner,name=DeadThreadCount"
  - "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec"
  - "kafka.server:type=ReplicaFetcherManager,name=MaxLag,*"
  - "kafka.server:type=ReplicaFetcherManager,name=FailedPartitionsCount,*"
  - "kafka.server:type=ReplicaFetcherManager,name=DeadThreadCount,*"
  - "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent"
  - "kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent"
  - "kafka.network:type=RequestChannel,name=RequestQueueSize"
  - "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Produce"
  - "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchConsumer"
  - "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchFollower"
rules:
  - pattern: kafka.cluster<type=Partition, name=(\w+), topic=(.+), partition=(\d+)><>Value
    name: kafka_cluster_Partition_$1
    type: GAUGE
    labels: { topic: "$2", partition: "$3" }
  - pattern: kafka.server<type=ReplicaManager, name=(\w+), topic=(.+)><>Count
    name: kafka_server_ReplicaManager_$1_total
    type: COUNTER
    labels: { topic: "$2" }
  - pattern: kafka.server<type=ReplicaManager, name=(\w+), fromRack="?(.+?)"?, toRack="?(.+?)"?><>Count
    name: kafka_server_ReplicaManager_$1_total
    type: COUNTER
    labels: { from_rack: "$2", to_rack: "$3" }
  - pattern: kafka.server<type=ReplicaManager, name=(\w+), reason=(\w+)><>Count
    name: kafka_server_ReplicaManager_$1_total
    type: COUNTER
    labels: { reason: "$2" }
  - pattern: kafka.server<type=ReplicaManager, name=(\w+)><>Value
    name: kafka_server_ReplicaManager_$1
    type: GAUGE
  - pattern: kafka.server<type=ReplicaManager, name=(\w+)><>Count
    name: kafka_server_ReplicaManager_$1_total
    type: COUNTER
  - pattern: kafka.server<type=Readiness, name=(\w+)><>Value
    name: kafka_server_Readiness_$1
    type: GAUGE
  - pattern: kafka.log<type=LogManager, name=(LogDirectory\w+), logDirectory="?(.+?)"?><>Value
    name: kafka_log_LogManager_$1
    type: GAUGE
    labels: { directory: "$2" }
  - pattern: kafka.log<type=LogManager, name=LogDirectoryFlushTimeMs, logDirectory="?(.+?)"?><>Count
    name: kafka_log_LogManager_LogDirectoryFlushTimeMs_count
    type: COUNTER
    labels: { directory: "$1" }
  - pattern: kafka.log<type=LogManager, name=LogDirectoryFlushTimeMs, logDirectory="?(.+?)"?><>(Mean|Max|50thPercentile|99thPercentile)
    name: kafka_log_LogManager_LogDirectoryFlushTimeMs
    type: GAUGE
    labels: { directory: "$1", stat: "$2" }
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
  - pattern: kafka.tools<type=Autopilot, name=(\w+)><>Value
    name: kafka_tools_Autopilot_$1
    type: GAUGE
  - pattern: kafka.tools<type=Autopilot, name=(\w+)PerSec><>Count
    name: kafka_tools_Autopilot_$1_total
    type: COUNTER
  - pattern: java.lang<type=Memory><HeapMemoryUsage>used
    name: jvm_heap_used_bytes
    type: GAUGE
  # Further metrics of stock Kafka, with lower-case names.
  - pattern: kafka.server<type=KafkaServer, name=BrokerState><>Value
    name: kafka_server_kafkaserver_brokerstate
    type: GAUGE
  - pattern: kafka.log<type=LogManager, name=OfflineLogDirectoryCount><>Value
    name: kafka_log_logmanager_offlinelogdirectorycount
    type: GAUGE
  - pattern: kafka.log<type=Log, name=Size, topic=(.+), partition=(\d+)><>Value
    name: kafka_log_log_size
    type: GAUGE
    labels: { topic: "$1", partition: "$2" }
  - pattern: kafka.log<type=LogCleaner, name=DeadThreadCount><>Value
    name: kafka_log_logcleaner_deadthreadcount
    type: GAUGE
  - pattern: kafka.controller<type=ControllerStats, name=UncleanLeaderElectionsPerSec><>Count
    name: kafka_controller_controllerstats_uncleanleaderelections_total
    type: COUNTER
  - pattern: kafka.server<type=ReplicaFetcherManager, name=MaxLag, clientId=(\w+)><>Value
    name: kafka_server_replicafetchermanager_maxlag
    type: GAUGE
    labels: { clientid: "$1" }
  - pattern: kafka.server<type=ReplicaFetcherManager, name=FailedPartitionsCount, clientId=(\w+)><>Value
    name: kafka_server_replicafetchermanager_failedpartitionscount
    type: GAUGE
    labels: { clientid: "$1" }
  - pattern: kafka.server<type=ReplicaFetcherManager, name=DeadThreadCount, clientId=(\w+)><>Value
    name: kafka_server_replicafetchermanager_deadthreadcount
    type: GAUGE
    labels: { clientid: "$1" }
  - pattern: kafka.server<type=KafkaRequestHandlerPool, name=RequestHandlerAvgIdlePercent><>OneMinuteRate
    name: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent
    type: GAUGE
  - pattern: kafka.network<type=SocketServer, name=NetworkProcessorAvgIdlePercent><>Value
    name: kafka_network_socketserver_networkprocessoravgidle_percent
    type: GAUGE
  - pattern: kafka.network<type=RequestChannel, name=RequestQueueSize><>Value
    name: kafka_network_requestchannel_requestqueuesize
    type: GAUGE
  - pattern: kafka.network<type=RequestMetrics, name=TotalTimeMs, request=(\w+)><>(\d+)thPercentile
    name: kafka_network_requestmetrics_totaltimems
    type: GAUGE
    labels: { request: "$1", quantile: "0.$2" }
