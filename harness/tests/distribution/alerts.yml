# Series for each alert that must fire, and for the same one that must not; run by test_alerts.py with promtool.
rule_files:
  - ../../../kafka-patch/dist/config/monitoring/rackspan-alerts.yml
  - ../../../kafka-patch/dist/config/monitoring/rackspan-recording.yml
evaluation_interval: 15s
tests:
  - name: a rack is lost and returns
    interval: 15s
    input_series:
      - series: 'kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount{job="kafka", node="a1", rack="a"}'
        values: '0x4 2x8 0x8'
      - series: 'kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount{job="kafka", node="b1", rack="b"}'
        values: '0x4 1x8 0x8'
    alert_rule_test:
      - eval_time: 45s
        alertname: RackspanWritesRefused
        exp_alerts: []
      - eval_time: 1m45s
        alertname: RackspanWritesRefused
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: Partitions reject writes because too few racks are in sync
              description: 3 partition(s) have in-sync replicas in fewer racks than min.insync.racks, and reject writes with acks=all or acks=min.insync.replicas. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanwritesrefused
      - eval_time: 4m
        alertname: RackspanWritesRefused
        exp_alerts: []
  - name: a controller is down
    interval: 1m
    input_series:
      - series: 'kafka_controller_KafkaController_ActiveControllerCount{job="kafka", node="c1"}'
        values: '1x12'
      - series: 'kafka_controller_KafkaController_OfflineVoterCount{job="kafka", node="c1"}'
        values: '0x1 1x8'
    alert_rule_test:
      - eval_time: 6m
        alertname: RackspanControllerDown
        exp_alerts: []
      - eval_time: 8m
        alertname: RackspanControllerDown
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: A controller is down
              description: 1 controller(s) are down, so the next failure can stop the quorum. Start or replace them.
              runbook_url: docs/operations/alerts.md#rackspancontrollerdown
  - name: a controller does not catch up with the metadata log
    interval: 1m
    input_series:
      - series: 'kafka_controller_KafkaController_LaggingVoterCount{job="kafka", node="c1"}'
        values: '0x1 1x8'
    alert_rule_test:
      - eval_time: 6m
        alertname: RackspanControllerLags
        exp_alerts: []
      - eval_time: 8m
        alertname: RackspanControllerLags
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: A controller does not catch up with the metadata log
              description: 1 voter(s) fetch metadata, but stay behind. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspancontrollerlags
  - name: two controllers are active, first only during an election
    interval: 1m
    input_series:
      - series: 'kafka_controller_KafkaController_ActiveControllerCount{job="kafka", node="c1"}'
        values: '1x8'
      - series: 'kafka_controller_KafkaController_ActiveControllerCount{job="kafka", node="c2"}'
        values: '0 1 0 0 1x4'
    alert_rule_test:
      - eval_time: 1m
        alertname: RackspanSecondQuorum
        exp_alerts: []
      - eval_time: 7m
        alertname: RackspanSecondQuorum
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: Several controllers are active
              description: 2 controllers lead separate quorums, which can lose acknowledged records. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspansecondquorum
  - name: a controller is not a voter
    interval: 1m
    input_series:
      - series: 'kafka_controller_KafkaController_ObserverControllerCount{job="kafka", node="c1"}'
        values: '0x1 1x18'
    alert_rule_test:
      - eval_time: 16m
        alertname: RackspanControllerWithoutVote
        exp_alerts: []
      - eval_time: 18m
        alertname: RackspanControllerWithoutVote
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: A controller is not a voter
              description: 1 controller(s) run as observers, and do not strengthen the quorum. Add or stop them.
              runbook_url: docs/operations/alerts.md#rackspancontrollerwithoutvote
  - name: the address of a controller does not reach it
    interval: 1m
    input_series:
      - series: 'kafka_controller_KafkaController_UnreachableVoterCount{job="kafka", node="c1"}'
        values: '0x1 1x8'
    alert_rule_test:
      - eval_time: 6m
        alertname: RackspanControllerAddressWrong
        exp_alerts: []
      - eval_time: 8m
        alertname: RackspanControllerAddressWrong
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: The address of a controller does not reach it
              description: 1 voter(s) run, but not at the address that they advertise. Run kafka-racks.sh status before you restart the active controller.
              runbook_url: docs/operations/alerts.md#rackspancontrolleraddresswrong
  - name: losing one rack would stop the controller quorum
    interval: 1m
    input_series:
      - series: 'kafka_controller_KafkaController_CrowdedControllerRackCount{job="kafka", node="c1"}'
        values: '0x1 1x63'
    alert_rule_test:
      - eval_time: 61m
        alertname: RackspanControllersShareRack
        exp_alerts: []
      - eval_time: 63m
        alertname: RackspanControllersShareRack
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: Losing one rack would stop the controller quorum
              description: Several voters are in one rack, and the others are no majority. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspancontrollerssharerack
  - name: a partition has had an unclean leader election
    interval: 1m
    input_series:
      - series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="kafka", node="c1"}'
        values: '0x1 1x3'
    alert_rule_test:
      - eval_time: 1m
        alertname: RackspanUncleanElection
        exp_alerts: []
      - eval_time: 3m
        alertname: RackspanUncleanElection
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: A partition has had an unclean leader election
              description: Acknowledged records may be lost. Find the partition in the log of the active controller, and check its data.
              runbook_url: docs/operations/alerts.md#rackspanuncleanelection
  - name: a log directory is hung
    interval: 15s
    input_series:
      - series: 'kafka_log_LogManager_LogDirectoryHung{job="kafka", node="a1", directory="/data"}'
        values: '0x4 1x4'
    alert_rule_test:
      - eval_time: 45s
        alertname: RackspanLogDirectoryHung
        exp_alerts: []
      - eval_time: 1m30s
        alertname: RackspanLogDirectoryHung
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka, node: a1, directory: /data}
            exp_annotations:
              summary: A log directory is hung
              description: Directory /data of broker a1 completes no writes. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanlogdirectoryhung
  - name: a log directory fills up
    interval: 1m
    input_series:
      - series: 'kafka_log_LogManager_LogDirectoryTotalBytes{job="kafka", node="a1", directory="/data"}'
        values: '1000x8'
      - series: 'kafka_log_LogManager_LogDirectoryWritableBytes{job="kafka", node="a1", directory="/data"}'
        values: '200 200 200 100 100 100 0 0'
      - series: 'kafka_log_LogManager_LogDirectoryFull{job="kafka", node="a1", directory="/data"}'
        values: '0 0 0 0 0 0 1 1'
    alert_rule_test:
      - eval_time: 2m
        alertname: RackspanLogDirectoryFilling
        exp_alerts: []
      - eval_time: 5m
        alertname: RackspanLogDirectoryFilling
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka, node: a1, directory: /data}
            exp_annotations:
              summary: A log directory is nearly full
              description: Directory /data of broker a1 has 10% of its disk left for writes.
              runbook_url: docs/operations/alerts.md#rackspanlogdirectoryfilling
      - eval_time: 5m
        alertname: RackspanLogDirectoryFull
        exp_alerts: []
      - eval_time: 7m
        alertname: RackspanLogDirectoryFilling
        exp_alerts: []
      - eval_time: 7m
        alertname: RackspanLogDirectoryFull
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka, node: a1, directory: /data}
            exp_annotations:
              summary: A log directory is full
              description: Directory /data of broker a1 accepts no writes from clients. Free space.
              runbook_url: docs/operations/alerts.md#rackspanlogdirectoryfull
  - name: the disks of all brokers are slow, then one of them, then it stalls once
    interval: 1m
    input_series:
      - series: 'kafka_log_LogManager_LogDirectorySlowPercent{job="kafka", node="a1", directory="/data"}'
        values: '40 40 40 40 40 40 0 30 0'
      - series: 'kafka_log_LogManager_LogDirectorySlowPercent{job="kafka", node="a1", directory="/idle"}'
        values: '0x8'
      - series: 'kafka_log_LogManager_LogDirectorySlowPercent{job="kafka", node="b1", directory="/data"}'
        values: '30 30 30 5 5 5 0 0 0'
      - series: 'kafka_log_LogManager_LogDirectorySlowPercent{job="other", node="x1", directory="/data"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 2m
        alertname: RackspanLogDirectorySlow
        exp_alerts: []
      - eval_time: 5m
        alertname: RackspanLogDirectorySlow
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka, node: a1, directory: /data}
            exp_annotations:
              summary: A log directory is slower than those of other brokers
              description: >-
                Appends in directory /data of broker a1 wait during 40 % of the time. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanlogdirectoryslow
      - eval_time: 7m
        alertname: RackspanLogDirectorySlow
        exp_alerts: []
  - name: flushes are slow on a1, were slow on the idle b1, and are slow for a while on c1
    interval: 1m
    input_series:
      - series: 'kafka_log_LogManager_LogDirectoryFlushTimeMs{job="kafka", node="a1", directory="/data", stat="99thPercentile"}'
        values: '400x15'
      - series: 'kafka_log_LogManager_LogDirectoryFlushTimeMs_count{job="kafka", node="a1", directory="/data"}'
        values: '0+100x15'
      - series: 'kafka_log_LogManager_LogDirectoryFlushTimeMs{job="kafka", node="b1", directory="/data", stat="99thPercentile"}'
        values: '400x15'
      - series: 'kafka_log_LogManager_LogDirectoryFlushTimeMs_count{job="kafka", node="b1", directory="/data"}'
        values: '7x15'
      - series: 'kafka_log_LogManager_LogDirectoryFlushTimeMs{job="kafka", node="c1", directory="/data", stat="99thPercentile"}'
        values: '3x3 400x6 3x4'
      - series: 'kafka_log_LogManager_LogDirectoryFlushTimeMs_count{job="kafka", node="c1", directory="/data"}'
        values: '0+100x15'
    alert_rule_test:
      - eval_time: 9m
        alertname: RackspanFlushesSlow
        exp_alerts: []
      - eval_time: 15m
        alertname: RackspanFlushesSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka, node: a1, directory: /data}
            exp_annotations:
              summary: Flushes delay acknowledgements
              description: >-
                In directory /data of broker a1, 1 % of the flushes take 400 ms or more. Check the volume's limits of
                IOPS and bandwidth.
              runbook_url: docs/operations/alerts.md#rackspanflushesslow
  - name: a log directory has failed
    interval: 15s
    input_series:
      - series: 'kafka_log_LogManager_LogDirectoryOffline{job="kafka", node="a1", directory="/data"}'
        values: '0x4 1x4'
    alert_rule_test:
      - eval_time: 45s
        alertname: RackspanLogDirectoryFailed
        exp_alerts: []
      - eval_time: 1m30s
        alertname: RackspanLogDirectoryFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka, node: a1, directory: /data}
            exp_annotations:
              summary: A log directory has failed
              description: Directory /data of broker a1 is offline. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanlogdirectoryfailed
  - name: one rack from refusal for fourteen minutes and for sixteen
    interval: 15s
    input_series:
      - series: 'kafka_server_ReplicaManager_AtMinRackIsrPartitionCount{job="kafka", node="a1", rack="a"}'
        values: '4x80'
    alert_rule_test:
      - eval_time: 14m
        alertname: RackspanOneRackFromRefusal
        exp_alerts: []
      - eval_time: 16m
        alertname: RackspanOneRackFromRefusal
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: Losing one more rack would stop writes
              description: 4 partition(s) have in-sync replicas in exactly as many racks as min.insync.racks requires. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanonerackfromrefusal
  - name: a topic is degraded, then restored
    interval: 15s
    input_series:
      - series: 'kafka_server_ReplicaManager_DegradedMinRackIsrPartitionCount{job="kafka", node="a1", rack="a"}'
        values: '0x4 2x8 0x8'
    alert_rule_test:
      - eval_time: 45s
        alertname: RackspanDegraded
        exp_alerts: []
      - eval_time: 1m30s
        alertname: RackspanDegraded
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: Topics have a temporarily lowered min.insync.racks or min.insync.replicas
              description: 2 partition(s) can acknowledge writes in fewer racks or replicas than usual. Run kafka-racks.sh status, which says when to restore them.
              runbook_url: docs/operations/alerts.md#rackspandegraded
      - eval_time: 4m
        alertname: RackspanDegraded
        exp_alerts: []
  - name: writes would be refused, then no more
    interval: 15s
    input_series:
      - series: 'kafka_server_ReplicaManager_WouldRefuseRequestsPerSec_total{job="kafka", node="a1", rack="a"}'
        values: '0x8 0+30x12 360x20'
      - series: 'kafka_server_ReplicaManager_WouldRefuseRequestsPerSec_total{job="kafka", node="a1", rack="a", topic="t"}'
        values: '0x8 0+30x12 360x20'
    alert_rule_test:
      - eval_time: 1m30s
        alertname: RackspanWouldRefuse
        exp_alerts: []
      - eval_time: 4m30s
        alertname: RackspanWouldRefuse
        exp_alerts:
          - exp_labels: {severity: info, job: kafka}
            exp_annotations:
              summary: Brokers accept writes that min.insync.racks.shadow would reject
              description: 2.0 writes per second would be rejected if the shadow value, or level 1 of rackspan.version, were enforced. Run kafka-racks.sh preflight with that value or level.
              runbook_url: docs/operations/alerts.md#rackspanwouldrefuse
      - eval_time: 9m
        alertname: RackspanWouldRefuse
        exp_alerts: []
  - name: clients are refused, then no more
    interval: 15s
    input_series:
      - series: 'kafka_server_ReplicaManager_RackCheckFailureRate_total{job="kafka", node="a1", rack="a"}'
        values: '0x8 0+30x12 360x20'
    alert_rule_test:
      - eval_time: 1m30s
        alertname: RackspanClientsRefused
        exp_alerts: []
      - eval_time: 4m30s
        alertname: RackspanClientsRefused
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: Producers are getting errors because too few racks are in sync
              description: Brokers reject 2.0 writes per second, including retries. Producers drop records when their retries run out. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanclientsrefused
      - eval_time: 8m
        alertname: RackspanClientsRefused
        exp_alerts: []
  - name: too few replicas, and enough
    interval: 15s
    input_series:
      - series: 'kafka_server_ReplicaManager_UnderMinIsrPartitionCount{job="kafka", node="a1", rack="a"}'
        values: '0x4 5x8 0x8'
    alert_rule_test:
      - eval_time: 30s
        alertname: RackspanTooFewReplicas
        exp_alerts: []
      - eval_time: 2m
        alertname: RackspanTooFewReplicas
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: Partitions reject writes because too few replicas are in sync
              description: 5 partition(s) have fewer in-sync replicas than min.insync.replicas. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspantoofewreplicas
      - eval_time: 4m30s
        alertname: RackspanTooFewReplicas
        exp_alerts: []
  - name: partitions without a leader, by each controller
    interval: 15s
    input_series:
      - series: 'kafka_controller_KafkaController_OfflinePartitionsCount{job="kafka", node="ctrl-1", rack="a"}'
        values: '0x4 2x8'
      - series: 'kafka_controller_KafkaController_OfflinePartitionsCount{job="kafka", node="ctrl-2", rack="b"}'
        values: '0x4 2x8'
    alert_rule_test:
      - eval_time: 45s
        alertname: RackspanNoElectableReplica
        exp_alerts: []
      - eval_time: 2m
        alertname: RackspanNoElectableReplica
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: Partitions are offline because no eligible replica is running
              description: 2 partition(s) have no leader. Run kafka-racks.sh recover before you consider an unclean election.
              runbook_url: docs/operations/alerts.md#rackspannoelectablereplica
  - name: no member of electable sets may lead, then one may
    interval: 15s
    input_series:
      - series: 'kafka_controller_KafkaController_PartitionsWithoutElectableReplicaCount{job="kafka", node="ctrl-1", rack="a"}'
        values: '0x4 3x8 0x8'
    alert_rule_test:
      - eval_time: 1m15s
        alertname: RackspanNoElectableMember
        exp_alerts: []
      - eval_time: 2m
        alertname: RackspanNoElectableMember
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: Partitions are offline because no member of their electable set can lead
              description: 3 partition(s) are waiting for a member of their electable set. Other replicas may lack acknowledged records. Run kafka-racks.sh recover to compare their logs.
              runbook_url: docs/operations/alerts.md#rackspannoelectablemember
      - eval_time: 4m
        alertname: RackspanNoElectableMember
        exp_alerts: []
  - name: exposure that goes to nothing in between, and one that lasts
    interval: 15s
    input_series:
      - series: 'kafka_server_ReplicaManager_AckedAboveHighWatermarkRecords{job="kafka", node="a1", rack="a"}'
        values: '3000x12 0 3000x40'
      - series: 'kafka_server_ReplicaManager_AckedAboveHighWatermarkRecords{job="kafka", node="b1", rack="b"}'
        values: '2000x60'
      - series: 'kafka_server_ReplicaManager_AckedAboveHighWatermarkRecords{job="kafka", node="c1", rack="c"}'
        values: '900x60'
    alert_rule_test:
      - eval_time: 5m
        alertname: RackspanExposure
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka, node: b1, rack: b}
            exp_annotations:
              summary: Acknowledged records stay above the high watermark
              description: Broker b1 constantly has at least 2000 acknowledged records that consumers cannot read yet. At level 1 of rackspan.version, a leader election can lose them. Find the slow in-sync follower.
              runbook_url: docs/operations/alerts.md#rackspanexposure
  - name: a node of a rack is down, then all of it
    interval: 15s
    input_series:
      - series: 'up{job="kafka", node="b1", rack="b"}'
        values: '1x4 0x16'
      - series: 'up{job="kafka", node="b2", rack="b"}'
        values: '1x12 0x8'
      - series: 'up{job="kafka", node="a1", rack="a"}'
        values: '1x20'
    alert_rule_test:
      - eval_time: 2m30s
        alertname: RackspanRackDown
        exp_alerts: []
      - eval_time: 4m
        alertname: RackspanRackDown
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka, rack: b}
            exp_annotations:
              summary: All nodes of a rack are unreachable
              description: Prometheus cannot reach any of the 2 node(s) in rack b. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanrackdown
  - name: an election of a controller, and a quorum that is lost
    interval: 15s
    input_series:
      - series: 'kafka_controller_KafkaController_ActiveControllerCount{job="kafka", node="ctrl-1", rack="a"}'
        values: '1x4 0x20'
      - series: 'kafka_controller_KafkaController_ActiveControllerCount{job="kafka", node="ctrl-2", rack="b"}'
        values: '0x6 1x4 0x14'
    alert_rule_test:
      - eval_time: 2m
        alertname: RackspanNoActiveController
        exp_alerts: []
      - eval_time: 5m
        alertname: RackspanNoActiveController
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka}
            exp_annotations:
              summary: No controller is active
              description: The controllers have lost their quorum, or Prometheus cannot reach the active one. Without an active controller, leaders and in-sync replicas cannot change. Start the missing controllers with their existing data.
              runbook_url: docs/operations/alerts.md#rackspannoactivecontroller
  - name: a node that stays at another level, and other features
    interval: 15s
    input_series:
      - series: 'kafka_server_MetadataLoader_FinalizedLevel{job="kafka", node="a1", rack="a", feature="rackspanVersion"}'
        values: '0x4 1x40'
      - series: 'kafka_server_MetadataLoader_FinalizedLevel{job="kafka", node="b1", rack="a", feature="rackspanVersion"}'
        values: '0x44'
      - series: 'kafka_server_MetadataLoader_FinalizedLevel{job="kafka", node="a1", rack="a", feature="metadata.version"}'
        values: '29x44'
      - series: 'kafka_server_MetadataLoader_FinalizedLevel{job="kafka", node="b1", rack="a", feature="metadata.version"}'
        values: '28x44'
    alert_rule_test:
      - eval_time: 4m
        alertname: RackspanLevelMismatch
        exp_alerts: []
      - eval_time: 7m
        alertname: RackspanLevelMismatch
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: Nodes report different levels of rackspan.version
              description: Only some nodes report level 1, so at least one node is not following the metadata log. Check its log, and ask kafka-racks.sh ok-to-stop before you restart it.
              runbook_url: docs/operations/alerts.md#rackspanlevelmismatch
  - name: brokers are scraped, but controllers are not
    interval: 1m
    input_series:
      - series: 'kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount{job="kafka", node="a1", rack="a"}'
        values: '0x70'
    alert_rule_test:
      - eval_time: 59m
        alertname: RackspanControllerMetricsMissing
        exp_alerts: []
      - eval_time: 61m
        alertname: RackspanControllerMetricsMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: Prometheus has metrics from the brokers but none from the controllers
              description: Offline partitions and a lost quorum raise no alert. Check that the controllers are running, and scrape them with the same job, cluster and namespace labels as the brokers.
              runbook_url: docs/operations/alerts.md#rackspancontrollermetricsmissing
  - name: a1 gives up a replica, b1 briefly waits for a new leader epoch, and later a fetcher of c1 dies
    interval: 1m
    input_series:
      - series: 'kafka_server_replicafetchermanager_failedpartitionscount{job="kafka", node="a1"}'
        values: '1x4 0x5'
      - series: 'kafka_server_replicafetchermanager_failedpartitionscount{job="kafka", node="b1"}'
        values: '0x2 1 0x6'
      - series: 'kafka_server_replicafetchermanager_deadthreadcount{job="kafka", node="c1"}'
        values: '0x4 1x5'
    alert_rule_test:
      - eval_time: 3m
        alertname: RackspanReplicaFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka, node: a1}
            exp_annotations:
              summary: A broker has stopped copying replicas
              description: A fetcher of broker a1 has given up after an error. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanreplicafailed
      - eval_time: 9m
        alertname: RackspanReplicaFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka, node: c1}
            exp_annotations:
              summary: A broker has stopped copying replicas
              description: A fetcher of broker c1 has given up after an error. Run kafka-racks.sh status.
              runbook_url: docs/operations/alerts.md#rackspanreplicafailed
      - eval_time: 6m
        alertname: RackspanReplicaFailed
        exp_alerts: []
  - name: a broker and a controller have a setting that is not enforced, then it is corrected
    interval: 1m
    input_series:
      - series: 'kafka_server_ReplicaManager_UnenforcedSettingCount{job="kafka", node="a1", rack="a"}'
        values: '3x7 0x3'
      - series: 'kafka_controller_KafkaController_UnenforcedSettingCount{job="kafka", node="ctrl-1", rack="a"}'
        values: '1x7 0x3'
    alert_rule_test:
      - eval_time: 6m
        alertname: RackspanSettingNotEnforced
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka}
            exp_annotations:
              summary: Settings are configured but not enforced
              description: 2 node(s) ignore a configured Rackspan setting, so topics may be less protected than they appear. The log of each node names the setting and the cause.
              runbook_url: docs/operations/alerts.md#rackspansettingnotenforced
      - eval_time: 9m
        alertname: RackspanSettingNotEnforced
        exp_alerts: []
  - name: trouble at level 3 on a1, and ordinary events on b1
    interval: 1m
    input_series:
      - series: 'kafka_server_ReplicaManager_EarlyIsrRemovalsPerSec_total{job="kafka", node="a1"}'
        values: '0+1x10 10x50'
      - series: 'kafka_server_ReplicaManager_EarlyIsrRemovalsPerSec_total{job="kafka", node="b1"}'
        values: '0 500x60'
      - series: 'kafka_controller_KafkaController_EarlyFencingCount{job="kafka", node="a1"}'
        values: '0x5 1x55'
      - series: 'kafka_controller_KafkaController_EarlyFencingCount{job="kafka", node="b1"}'
        values: '3x5 0x55'
      - series: 'kafka_server_ReplicaManager_FetchStreamStartsPerSec_total{job="kafka", node="a1"}'
        values: '0+4x10 40x50'
      - series: 'kafka_server_ReplicaManager_FetchStreamStartsPerSec_total{job="kafka", node="b1"}'
        values: '0+4x10 40x50'
      - series: 'kafka_server_ReplicaManager_FetchStreamCount{job="kafka", node="a1"}'
        values: '2x60'
      - series: 'kafka_server_ReplicaManager_FetchStreamCount{job="kafka", node="b1"}'
        values: '20x60'
    alert_rule_test:
      - eval_time: 10m
        alertname: RackspanFollowersStall
        exp_alerts:
          - exp_labels: {job: kafka, node: a1, severity: warning}
            exp_annotations:
              summary: Followers stall repeatedly
              description: Broker a1 keeps removing stalled followers from its ISRs. Its log names them.
              runbook_url: docs/operations/alerts.md#rackspanfollowersstall
      - eval_time: 45m
        alertname: RackspanFollowersStall
        exp_alerts: []
      - eval_time: 10m
        alertname: RackspanBrokerFencedEarly
        exp_alerts:
          - exp_labels: {job: kafka, node: a1, severity: warning}
            exp_annotations:
              summary: A silent broker was fenced early
              description: Controller a1 fenced a broker before its session expired. Its log names the broker.
              runbook_url: docs/operations/alerts.md#rackspanbrokerfencedearly
      - eval_time: 45m
        alertname: RackspanBrokerFencedEarly
        exp_alerts: []
      - eval_time: 10m
        alertname: RackspanFetchStreamsRestart
        exp_alerts:
          - exp_labels: {job: kafka, node: a1, severity: warning}
            exp_annotations:
              summary: Fetch streams restart repeatedly
              description: Followers keep restarting their fetch streams from broker a1, which delays writes. Look for broken connections in their logs.
              runbook_url: docs/operations/alerts.md#rackspanfetchstreamsrestart
      - eval_time: 45m
        alertname: RackspanFetchStreamsRestart
        exp_alerts: []
  - name: recorded series
    interval: 15s
    input_series:
      - series: 'kafka_cluster_Partition_IsrRackCount{job="kafka", node="a1", topic="t", partition="0"}'
        values: '3x20'
      - series: 'kafka_cluster_Partition_IsrRackCount{job="kafka", node="b1", topic="t", partition="1"}'
        values: '2x20'
      - series: 'kafka_cluster_Partition_IsrRackCount{job="kafka", node="b1", topic="t", partition="0"}'
        values: '0x20'
      - series: 'kafka_network_RequestMetrics_Errors_total{job="kafka", node="a1", request="Produce", error="NOT_ENOUGH_RACKS"}'
        values: '0+15x20'
      - series: 'kafka_network_RequestMetrics_Errors_total{job="kafka", node="a1", request="Produce", error="NONE"}'
        values: '0+90x20'
      - series: 'kafka_server_ProduceAcks_Requests_total{job="kafka", node="a1", acks="all"}'
        values: '0+30x20'
      - series: 'kafka_server_ProduceAcks_Requests_total{job="kafka", node="b1", acks="all"}'
        values: '0+30x20'
    promql_expr_test:
      - expr: topic:kafka_isr_racks:min
        eval_time: 4m
        exp_samples:
          - labels: 'topic:kafka_isr_racks:min{job="kafka", topic="t"}'
            value: 2
      - expr: job:kafka_produce_refused:rate1m
        eval_time: 4m
        exp_samples:
          - labels: 'job:kafka_produce_refused:rate1m{job="kafka", error="NOT_ENOUGH_RACKS"}'
            value: 1
      - expr: job_acks:kafka_produce_requests:rate1m
        eval_time: 4m
        exp_samples:
          - labels: 'job_acks:kafka_produce_requests:rate1m{job="kafka", acks="all"}'
            value: 4
  - name: one of two autopilots stops, is replaced under another name, and then both stop
    interval: 1m
    input_series:
      - series: 'kafka_tools_Autopilot_Active{job="pilots", node="a"}'
        values: '1x24 stale'
      - series: 'kafka_tools_Autopilot_Active{job="pilots", node="b"}'
        values: '1x4 stale'
      - series: 'kafka_tools_Autopilot_Active{job="pilots", node="b2"}'
        values: '_x15 1x9 stale'
    alert_rule_test:
      - eval_time: 8m
        alertname: RackspanAutopilotMissing
        exp_alerts: []
      - eval_time: 12m
        alertname: RackspanAutopilotMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: pilots}
            exp_annotations:
              summary: An autopilot is not running
              description: 1 autopilot(s) are missing. Without one in the surviving site, writes stay rejected in an outage.
              runbook_url: docs/operations/alerts.md#rackspanautopilotmissing
      - eval_time: 23m
        alertname: RackspanAutopilotMissing
        exp_alerts: []
      - eval_time: 35m
        alertname: RackspanAutopilotMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: pilots}
            exp_annotations:
              summary: An autopilot is not running
              description: 2 autopilot(s) are missing. Without one in the surviving site, writes stay rejected in an outage.
              runbook_url: docs/operations/alerts.md#rackspanautopilotmissing
  - name: an autopilot fails briefly, then hangs, and its moves are undone once and then repeatedly
    interval: 1m
    input_series:
      - series: 'kafka_tools_Autopilot_FailureCount{job="kafka-autopilot", node="a"}'
        values: '0 1 0x10'
      - series: 'kafka_tools_Autopilot_LastPassAgeMs{job="kafka-autopilot", node="a"}'
        values: '500x4 61000+60000x7'
      - series: 'kafka_tools_Autopilot_BackedOffCount{job="kafka-autopilot", node="a"}'
        values: '0 4 0 0 0 4x7'
    alert_rule_test:
      - eval_time: 4m
        alertname: RackspanAutopilotFailing
        exp_alerts: []
      - eval_time: 4m
        alertname: RackspanAutopilotBacksOff
        exp_alerts: []
      - eval_time: 9m
        alertname: RackspanAutopilotFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka-autopilot, node: a}
            exp_annotations:
              summary: An autopilot cannot apply its policy
              description: The autopilot on a cannot read the cluster, lacks a permission, or has changes rejected. Read the lines with the action failed in its log.
              runbook_url: docs/operations/alerts.md#rackspanautopilotfailing
      - eval_time: 9m
        alertname: RackspanAutopilotBacksOff
        exp_alerts:
          - exp_labels: {severity: warning, job: kafka-autopilot, node: a}
            exp_annotations:
              summary: The changes of an autopilot are undone repeatedly
              description: The autopilot on a has paused its changes of 4 topic(s) or partition(s). Look for a balancer, or for an autopilot with another policy.
              runbook_url: docs/operations/alerts.md#rackspanautopilotbacksoff
