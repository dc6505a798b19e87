# Prometheus alert rules for the metrics of the JMX exporter (../jmx-exporter.yml). See docs/operations/alerts.md.
#
# The target labels `job`, `cluster` and `namespace` identify a Kafka cluster; the last two are optional. Every target
# also needs the labels `node` and `rack`.
#
# A node that is down exports nothing, so the rules that detect missing nodes look back 24 hours for its metrics.
# A rate over one minute needs two samples in that minute. With slower scrapes, the rules use the last two samples.
groups:
  - name: rackspan
    rules:
      - alert: RackspanWritesRefused
        expr: sum by (job, cluster, namespace) (kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Partitions reject writes because too few racks are in sync
          description: >-
            {{ $value }} partition(s) have in-sync replicas in fewer racks than min.insync.racks, and reject writes with
            acks=all or acks=min.insync.replicas. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspanwritesrefused
      - alert: RackspanOneRackFromRefusal
        expr: sum by (job, cluster, namespace) (kafka_server_ReplicaManager_AtMinRackIsrPartitionCount) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Losing one more rack would stop writes
          description: >-
            {{ $value }} partition(s) have in-sync replicas in exactly as many racks as min.insync.racks requires. Run
            kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspanonerackfromrefusal
      - alert: RackspanDegraded
        expr: sum by (job, cluster, namespace) (kafka_server_ReplicaManager_DegradedMinRackIsrPartitionCount) > 0
        labels: {severity: warning}
        annotations:
          summary: Topics have a temporarily lowered min.insync.racks or min.insync.replicas
          description: >-
            {{ $value }} partition(s) can acknowledge writes in fewer racks or replicas than usual. Run kafka-racks.sh
            status, which says when to restore them.
          runbook_url: docs/operations/alerts.md#rackspandegraded
      - alert: RackspanSettingNotEnforced
        expr: |
          count by (job, cluster, namespace) (
            kafka_server_ReplicaManager_UnenforcedSettingCount > 0
            or kafka_controller_KafkaController_UnenforcedSettingCount > 0
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Settings are configured but not enforced
          description: >-
            {{ $value }} node(s) ignore a configured Rackspan setting, so topics may be less protected than they appear.
            The log of each node names the setting and the cause.
          runbook_url: docs/operations/alerts.md#rackspansettingnotenforced
      - alert: RackspanWouldRefuse
        expr: |
          sum by (job, cluster, namespace) (
            rate(kafka_server_ReplicaManager_WouldRefuseRequestsPerSec_total{topic=""}[1m])
            or irate(kafka_server_ReplicaManager_WouldRefuseRequestsPerSec_total{topic=""}[5m])
              and kafka_server_ReplicaManager_WouldRefuseRequestsPerSec_total{topic=""}
          ) > 0
        for: 1m
        labels: {severity: info}
        annotations:
          summary: Brokers accept writes that min.insync.racks.shadow would reject
          description: >-
            {{ $value | printf "%.1f" }} writes per second would be rejected if the shadow value, or level 1 of
            rackspan.version, were enforced. Run kafka-racks.sh preflight with that value or level.
          runbook_url: docs/operations/alerts.md#rackspanwouldrefuse
      - alert: RackspanClientsRefused
        expr: |
          sum by (job, cluster, namespace) (
            rate(kafka_server_ReplicaManager_RackCheckFailureRate_total[1m])
            or irate(kafka_server_ReplicaManager_RackCheckFailureRate_total[5m])
              and kafka_server_ReplicaManager_RackCheckFailureRate_total
          ) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Producers are getting errors because too few racks are in sync
          description: >-
            Brokers reject {{ $value | printf "%.1f" }} writes per second, including retries. Producers drop records
            when their retries run out. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspanclientsrefused
      - alert: RackspanTooFewReplicas
        expr: sum by (job, cluster, namespace) (kafka_server_ReplicaManager_UnderMinIsrPartitionCount) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Partitions reject writes because too few replicas are in sync
          description: >-
            {{ $value }} partition(s) have fewer in-sync replicas than min.insync.replicas. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspantoofewreplicas
      - alert: RackspanNoElectableReplica
        expr: max by (job, cluster, namespace) (kafka_controller_KafkaController_OfflinePartitionsCount) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Partitions are offline because no eligible replica is running
          description: >-
            {{ $value }} partition(s) have no leader. Run kafka-racks.sh recover before you consider an unclean
            election.
          runbook_url: docs/operations/alerts.md#rackspannoelectablereplica
      - alert: RackspanNoElectableMember
        expr: |
          max by (job, cluster, namespace) (kafka_controller_KafkaController_PartitionsWithoutElectableReplicaCount) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Partitions are offline because no member of their electable set can lead
          description: >-
            {{ $value }} partition(s) are waiting for a member of their electable set. Other replicas may lack
            acknowledged records. Run kafka-racks.sh recover to compare their logs.
          runbook_url: docs/operations/alerts.md#rackspannoelectablemember
      - alert: RackspanExposure
        expr: |
          min_over_time(kafka_server_ReplicaManager_AckedAboveHighWatermarkRecords[5m]) > 1000
          and kafka_server_ReplicaManager_AckedAboveHighWatermarkRecords
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Acknowledged records stay above the high watermark
          description: >-
            Broker {{ $labels.node }} constantly has at least {{ $value }} acknowledged records that consumers cannot
            read yet. At level 1 of rackspan.version, a leader election can lose them. Find the slow in-sync follower.
          runbook_url: docs/operations/alerts.md#rackspanexposure
      # Kafka judges by the timestamps of the records, so a job that processes old records looks late too. The alert
      # therefore stays silent if the broker's last stable offsets show that its transactions keep ending.
      - alert: RackspanTransactionHangs
        expr: |
          kafka_server_ReplicaManager_PartitionsWithLateTransactionsCount > 0
          unless on (job, cluster, namespace, node) (
            kafka_cluster_Partition_LastStableOffsetLag
            unless on (job, cluster, namespace, node) (
              min_over_time(kafka_cluster_Partition_LastStableOffsetLag[15m]) > 0
              and resets(kafka_cluster_Partition_LastStableOffsetLag[15m]) == 0
            )
          )
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: A hanging transaction blocks consumers
          description: >-
            Broker {{ $labels.node }} leads {{ $value }} partition(s) with a transaction that is open beyond the longest
            timeout. Run kafka-racks.sh status, and then kafka-transactions.sh find-hanging.
          runbook_url: docs/operations/alerts.md#rackspantransactionhangs
      # Every job has `up`, so only the job `kafka` and the jobs with Rackspan brokers count. The second operand of `or`
      # finds racks whose targets service discovery has removed.
      - alert: RackspanRackDown
        expr: |
          count by (job, cluster, namespace, rack) (
            up{rack!=""} and on (job, cluster, namespace) (
              up{job="kafka"} or last_over_time(kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount[24h])
            )
            or on (job, cluster, namespace, rack) group by (job, cluster, namespace, rack, node) (
              last_over_time(kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount{rack!=""}[24h])
            )
          )
          unless on (job, cluster, namespace, rack) up{rack!=""} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: All nodes of a rack are unreachable
          description: >-
            Prometheus cannot reach any of the {{ $value }} node(s) in rack {{ $labels.rack }}. Run kafka-racks.sh
            status.
          runbook_url: docs/operations/alerts.md#rackspanrackdown
      - alert: RackspanNoActiveController
        expr: |
          group by (job, cluster, namespace) (last_over_time(kafka_controller_KafkaController_ActiveControllerCount[24h]))
          unless on (job, cluster, namespace) kafka_controller_KafkaController_ActiveControllerCount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No controller is active
          description: >-
            The controllers have lost their quorum, or Prometheus cannot reach the active one. Without an active
            controller, leaders and in-sync replicas cannot change. Start the missing controllers with their existing
            data.
          runbook_url: docs/operations/alerts.md#rackspannoactivecontroller
      - alert: RackspanSecondQuorum
        expr: sum by (job, cluster, namespace) (kafka_controller_KafkaController_ActiveControllerCount) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Several controllers are active
          description: >-
            {{ $value }} controllers lead separate quorums, which can lose acknowledged records. Run
            kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspansecondquorum
      # An active controller of stock Kafka or of 4.3.1-3 does not count the voters, so missing metrics count instead.
      - alert: RackspanControllerDown
        expr: |
          (
            max by (job, cluster, namespace) (
              kafka_controller_KafkaController_OfflineVoterCount and kafka_controller_KafkaController_ActiveControllerCount > 0
            )
            or count by (job, cluster, namespace) (
              group by (job, cluster, namespace, node) (last_over_time(kafka_controller_KafkaController_ActiveControllerCount[24h]))
              unless on (job, cluster, namespace, node) kafka_controller_KafkaController_ActiveControllerCount
            ) and on (job, cluster, namespace) kafka_controller_KafkaController_ActiveControllerCount > 0
          ) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A controller is down
          description: >-
            {{ $value }} controller(s) are down, so the next failure can stop the quorum. Start or replace them.
          runbook_url: docs/operations/alerts.md#rackspancontrollerdown
      - alert: RackspanControllerLags
        expr: max by (job, cluster, namespace) (kafka_controller_KafkaController_LaggingVoterCount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A controller does not catch up with the metadata log
          description: >-
            {{ $value }} voter(s) fetch metadata, but stay behind. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspancontrollerlags
      - alert: RackspanControllerWithoutVote
        expr: max by (job, cluster, namespace) (kafka_controller_KafkaController_ObserverControllerCount) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A controller is not a voter
          description: >-
            {{ $value }} controller(s) run as observers, and do not strengthen the quorum. Add or stop them.
          runbook_url: docs/operations/alerts.md#rackspancontrollerwithoutvote
      - alert: RackspanControllerAddressWrong
        expr: max by (job, cluster, namespace) (kafka_controller_KafkaController_UnreachableVoterCount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The address of a controller does not reach it
          description: >-
            {{ $value }} voter(s) run, but not at the address that they advertise. Run kafka-racks.sh status before you
            restart the active controller.
          runbook_url: docs/operations/alerts.md#rackspancontrolleraddresswrong
      - alert: RackspanControllersShareRack
        expr: max by (job, cluster, namespace) (kafka_controller_KafkaController_CrowdedControllerRackCount) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Losing one rack would stop the controller quorum
          description: >-
            Several voters are in one rack, and the others are no majority. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspancontrollerssharerack
      - alert: RackspanUncleanElection
        expr: |
          max by (job, cluster, namespace) (
            increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m])
          ) > 0
        labels: {severity: critical}
        annotations:
          summary: A partition has had an unclean leader election
          description: >-
            Acknowledged records may be lost. Find the partition in the log of the active controller, and check its
            data.
          runbook_url: docs/operations/alerts.md#rackspanuncleanelection
      - alert: RackspanReplicaFailed
        expr: |
          kafka_server_replicafetchermanager_failedpartitionscount > 0
          or kafka_server_replicafetchermanager_deadthreadcount > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A broker has stopped copying replicas
          description: >-
            A fetcher of broker {{ $labels.node }} has given up after an error. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspanreplicafailed
      - alert: RackspanLogDirectoryHung
        expr: kafka_log_LogManager_LogDirectoryHung > 0
        labels: {severity: critical}
        annotations:
          summary: A log directory is hung
          description: >-
            Directory {{ $labels.directory }} of broker {{ $labels.node }} completes no writes. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspanlogdirectoryhung
      - alert: RackspanLogDirectoryFailed
        expr: kafka_log_LogManager_LogDirectoryOffline > 0
        labels: {severity: warning}
        annotations:
          summary: A log directory has failed
          description: >-
            Directory {{ $labels.directory }} of broker {{ $labels.node }} is offline. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspanlogdirectoryfailed
      - alert: RackspanLogDirectoryFull
        expr: kafka_log_LogManager_LogDirectoryFull > 0
        labels: {severity: critical}
        annotations:
          summary: A log directory is full
          description: >-
            Directory {{ $labels.directory }} of broker {{ $labels.node }} accepts no writes from clients. Free space.
          runbook_url: docs/operations/alerts.md#rackspanlogdirectoryfull
      - alert: RackspanLogDirectoryFilling
        expr: |
          kafka_log_LogManager_LogDirectoryWritableBytes / kafka_log_LogManager_LogDirectoryTotalBytes < 0.15
          unless kafka_log_LogManager_LogDirectoryFull > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A log directory is nearly full
          description: >-
            Directory {{ $labels.directory }} of broker {{ $labels.node }} has {{ $value | humanizePercentage }} of its
            disk left for writes.
          runbook_url: docs/operations/alerts.md#rackspanlogdirectoryfilling
      - alert: RackspanLogDirectorySlow
        expr: |
          kafka_log_LogManager_LogDirectorySlowPercent >= 10
          >= on (job, cluster, namespace) group_left ()
          3 * min by (job, cluster, namespace) (max without (directory) (kafka_log_LogManager_LogDirectorySlowPercent))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A log directory is slower than those of other brokers
          description: >-
            Appends in directory {{ $labels.directory }} of broker {{ $labels.node }} wait during {{ $value }} % of the
            time. Run kafka-racks.sh status.
          runbook_url: docs/operations/alerts.md#rackspanlogdirectoryslow
      # A timer keeps its percentiles while nothing is flushed, so the count has to grow too.
      - alert: RackspanFlushesSlow
        expr: |
          max without (stat) (kafka_log_LogManager_LogDirectoryFlushTimeMs{stat="99thPercentile"}) > 250
          and rate(kafka_log_LogManager_LogDirectoryFlushTimeMs_count[2m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Flushes delay acknowledgements
          description: >-
            In directory {{ $labels.directory }} of broker {{ $labels.node }}, 1 % of the flushes take
            {{ $value | humanize }} ms or more. Check the volume's limits of IOPS and bandwidth.
          runbook_url: docs/operations/alerts.md#rackspanflushesslow
      - alert: RackspanControllerMetricsMissing
        expr: |
          group by (job, cluster, namespace) (kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount)
          unless on (job, cluster, namespace) last_over_time(kafka_controller_KafkaController_ActiveControllerCount[24h])
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Prometheus has metrics from the brokers but none from the controllers
          description: >-
            Offline partitions and a lost quorum raise no alert. Check that the controllers are running, and scrape them
            with the same job, cluster and namespace labels as the brokers.
          runbook_url: docs/operations/alerts.md#rackspancontrollermetricsmissing
      # A node at level 0 has no series for rackspan.version, but every node has one for metadata.version.
      - alert: RackspanLevelMismatch
        expr: |
          max by (job, cluster, namespace) (kafka_server_MetadataLoader_FinalizedLevel{feature="rackspanVersion"})
          != min by (job, cluster, namespace) (
            kafka_server_MetadataLoader_FinalizedLevel{feature="rackspanVersion"}
            or ignoring (feature) 0 * kafka_server_MetadataLoader_FinalizedLevel{feature="metadataVersion"}
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Nodes report different levels of rackspan.version
          description: >-
            Only some nodes report level {{ $value }}, so at least one node is not following the metadata log. Check its
            log, and ask kafka-racks.sh ok-to-stop before you restart it.
          runbook_url: docs/operations/alerts.md#rackspanlevelmismatch
      # A removal counts once for each partition, so the rule counts the scrapes in which the counter moved.
      - alert: RackspanFollowersStall
        expr: changes(kafka_server_ReplicaManager_EarlyIsrRemovalsPerSec_total[30m]) >= 4
        labels: {severity: warning}
        annotations:
          summary: Followers stall repeatedly
          description: >-
            Broker {{ $labels.node }} keeps removing stalled followers from its ISRs. Its log names them.
          runbook_url: docs/operations/alerts.md#rackspanfollowersstall
      - alert: RackspanBrokerFencedEarly
        expr: increase(kafka_controller_KafkaController_EarlyFencingCount[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A silent broker was fenced early
          description: >-
            Controller {{ $labels.node }} fenced a broker before its session expired. Its log names the broker.
          runbook_url: docs/operations/alerts.md#rackspanbrokerfencedearly
      # A rolling restart starts each stream once or twice.
      - alert: RackspanFetchStreamsRestart
        expr: |
          increase(kafka_server_ReplicaManager_FetchStreamStartsPerSec_total[30m])
          > 10 + 5 * max_over_time(kafka_server_ReplicaManager_FetchStreamCount[30m])
        labels: {severity: warning}
        annotations:
          summary: Fetch streams restart repeatedly
          description: >-
            Followers keep restarting their fetch streams from broker {{ $labels.node }}, which delays writes. Look for
            broken connections in their logs.
          runbook_url: docs/operations/alerts.md#rackspanfetchstreamsrestart
      # Autopilots are counted, because a pod that is replaced gets a new name.
      - alert: RackspanAutopilotMissing
        expr: |
          max_over_time(sum by (job, cluster, namespace) (kafka_tools_Autopilot_Active)[24h:1m]) - (
            sum by (job, cluster, namespace) (kafka_tools_Autopilot_Active)
            or 0 * max_over_time(sum by (job, cluster, namespace) (kafka_tools_Autopilot_Active)[24h:1m])
          ) > 0
          or count by (job, cluster, namespace) (up{job="kafka-autopilot"} == 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An autopilot is not running
          description: >-
            {{ $value }} autopilot(s) are missing. Without one in the surviving site, writes stay rejected in an outage.
          runbook_url: docs/operations/alerts.md#rackspanautopilotmissing
      - alert: RackspanAutopilotFailing
        expr: kafka_tools_Autopilot_FailureCount > 0 or kafka_tools_Autopilot_LastPassAgeMs > 60000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: An autopilot cannot apply its policy
          description: >-
            The autopilot on {{ $labels.node }} cannot read the cluster, lacks a permission, or has changes rejected.
            Read the lines with the action failed in its log.
          runbook_url: docs/operations/alerts.md#rackspanautopilotfailing
      - alert: RackspanAutopilotBacksOff
        expr: kafka_tools_Autopilot_BackedOffCount > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: The changes of an autopilot are undone repeatedly
          description: >-
            The autopilot on {{ $labels.node }} has paused its changes of {{ $value }} topic(s) or partition(s). Look
            for a balancer, or for an autopilot with another policy.
          runbook_url: docs/operations/alerts.md#rackspanautopilotbacksoff
