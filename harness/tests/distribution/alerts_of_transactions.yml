# Cases for promtool. The name of each node says what happens on it.
rule_files: [../../../kafka-patch/dist/config/monitoring/rackspan-alerts.yml]
evaluation_interval: 1m
tests:
  - name: transactions hang until they are aborted, and legal ones raise no alert
    interval: 1m
    input_series:
      - series: 'kafka_server_ReplicaManager_PartitionsWithLateTransactionsCount{job="kafka", node="hanging"}'
        values: '0x19 1x10 0x5'
      - series: 'kafka_cluster_Partition_LastStableOffsetLag{job="kafka", node="hanging", topic="t", partition="0"}'
        values: '1+5x30 0x5'
      - series: 'kafka_cluster_Partition_LastStableOffsetLag{job="kafka", node="hanging", topic="t", partition="1"}'
        values: '0x36'
      - series: 'kafka_server_ReplicaManager_PartitionsWithLateTransactionsCount{job="kafka", node="no-partition-metrics"}'
        values: '0x19 1x10 0x5'
      - series: 'kafka_server_ReplicaManager_PartitionsWithLateTransactionsCount{job="kafka", node="long-timeout"}'
        values: '0x36'
      - series: 'kafka_cluster_Partition_LastStableOffsetLag{job="kafka", node="long-timeout", topic="t", partition="0"}'
        values: '1+5x36'
      - series: 'kafka_server_ReplicaManager_PartitionsWithLateTransactionsCount{job="kafka", node="old-timestamps"}'
        values: '1x36'
      - series: 'kafka_cluster_Partition_LastStableOffsetLag{job="kafka", node="old-timestamps", topic="t", partition="0"}'
        values: '7 9 4 7 9 4 7 9 4 7 9 4 7 9 4 7 9 4 7 9 4 7 9 4 7 9 4 7 9 4 7 9 4 7 9 4'
      - series: 'kafka_server_ReplicaManager_PartitionsWithLateTransactionsCount{job="kafka", node="old-timestamps-and-long"}'
        values: '0x9 1x13 0x12'
      - series: 'kafka_cluster_Partition_LastStableOffsetLag{job="kafka", node="old-timestamps-and-long", topic="t", partition="0"}'
        values: '0x9 1+5x13 0x12'
    alert_rule_test:
      - eval_time: 21m
        alertname: RackspanTransactionHangs
        exp_alerts: []
      - eval_time: 23m
        alertname: RackspanTransactionHangs
        exp_alerts:
          - exp_labels: {severity: critical, job: kafka, node: hanging}
            exp_annotations:
              summary: A hanging transaction blocks consumers
              description: Broker hanging leads 1 partition(s) with a transaction that is open beyond the longest timeout. Run kafka-racks.sh status, and then kafka-transactions.sh find-hanging.
              runbook_url: docs/operations/alerts.md#rackspantransactionhangs
          - exp_labels: {severity: critical, job: kafka, node: no-partition-metrics}
            exp_annotations:
              summary: A hanging transaction blocks consumers
              description: Broker no-partition-metrics leads 1 partition(s) with a transaction that is open beyond the longest timeout. Run kafka-racks.sh status, and then kafka-transactions.sh find-hanging.
              runbook_url: docs/operations/alerts.md#rackspantransactionhangs
      - eval_time: 32m
        alertname: RackspanTransactionHangs
        exp_alerts: []
