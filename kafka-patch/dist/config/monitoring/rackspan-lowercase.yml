# Prometheus recording rules for existing Kafka alerts and dashboards that expect lower-case metric names.
groups:
  - name: rackspan-lowercase
    rules:
      - record: kafka_server_replicamanager_underreplicatedpartitions
        expr: kafka_server_ReplicaManager_UnderReplicatedPartitions
      - record: kafka_server_replicamanager_underminisrpartitioncount
        expr: kafka_server_ReplicaManager_UnderMinIsrPartitionCount
      - record: kafka_server_replicamanager_atminisrpartitioncount
        expr: kafka_server_ReplicaManager_AtMinIsrPartitionCount
      - record: kafka_server_replicamanager_offlinereplicacount
        expr: kafka_server_ReplicaManager_OfflineReplicaCount
      - record: kafka_server_replicamanager_partitioncount
        expr: kafka_server_ReplicaManager_PartitionCount
      - record: kafka_server_replicamanager_leadercount
        expr: kafka_server_ReplicaManager_LeaderCount
      - record: kafka_server_replicamanager_reassigningpartitions
        expr: kafka_server_ReplicaManager_ReassigningPartitions
      - record: kafka_server_replicamanager_isrshrinks_total
        expr: kafka_server_ReplicaManager_IsrShrinksPerSec_total
      - record: kafka_server_replicamanager_isrexpands_total
        expr: kafka_server_ReplicaManager_IsrExpandsPerSec_total
      - record: kafka_server_replicamanager_failedisrupdates_total
        expr: kafka_server_ReplicaManager_FailedIsrUpdatesPerSec_total
      - record: kafka_controller_kafkacontroller_activecontrollercount
        expr: kafka_controller_KafkaController_ActiveControllerCount
      - record: kafka_controller_kafkacontroller_offlinepartitionscount
        expr: kafka_controller_KafkaController_OfflinePartitionsCount
      - record: kafka_controller_kafkacontroller_activebrokercount
        expr: kafka_controller_KafkaController_ActiveBrokerCount
      - record: kafka_controller_kafkacontroller_fencedbrokercount
        expr: kafka_controller_KafkaController_FencedBrokerCount
      - record: kafka_controller_kafkacontroller_globaltopiccount
        expr: kafka_controller_KafkaController_GlobalTopicCount
      - record: kafka_controller_kafkacontroller_globalpartitioncount
        expr: kafka_controller_KafkaController_GlobalPartitionCount
      - record: kafka_controller_kafkacontroller_preferredreplicaimbalancecount
        expr: kafka_controller_KafkaController_PreferredReplicaImbalanceCount
      - record: kafka_server_brokertopicmetrics_messagesin_total
        expr: kafka_server_BrokerTopicMetrics_MessagesInPerSec_total
      - record: kafka_server_brokertopicmetrics_bytesin_total
        expr: kafka_server_BrokerTopicMetrics_BytesInPerSec_total
      - record: kafka_server_brokertopicmetrics_bytesout_total
        expr: kafka_server_BrokerTopicMetrics_BytesOutPerSec_total
      - record: kafka_server_brokertopicmetrics_bytesrejected_total
        expr: kafka_server_BrokerTopicMetrics_BytesRejectedPerSec_total
      - record: kafka_server_brokertopicmetrics_totalproducerequests_total
        expr: kafka_server_BrokerTopicMetrics_TotalProduceRequestsPerSec_total
      - record: kafka_server_brokertopicmetrics_totalfetchrequests_total
        expr: kafka_server_BrokerTopicMetrics_TotalFetchRequestsPerSec_total
      - record: kafka_server_brokertopicmetrics_failedproducerequests_total
        expr: kafka_server_BrokerTopicMetrics_FailedProduceRequestsPerSec_total
      - record: kafka_server_brokertopicmetrics_failedfetchrequests_total
        expr: kafka_server_BrokerTopicMetrics_FailedFetchRequestsPerSec_total
      - record: kafka_cluster_partition_underreplicated
        expr: kafka_cluster_Partition_UnderReplicated
      - record: kafka_cluster_partition_underminisr
        expr: kafka_cluster_Partition_UnderMinIsr
      - record: kafka_cluster_partition_atminisr
        expr: kafka_cluster_Partition_AtMinIsr
      - record: kafka_network_requestmetrics_errors_total
        expr: kafka_network_RequestMetrics_Errors_total
