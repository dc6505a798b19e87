apiVersion: rackspan/v1
name: scorecard
about: >-
  Compares latency, throughput, CPU time, transactions and failover with stock Kafka, under the loads of ordinary
  applications. Three racks are 20 ms apart.
parts:
  - scenario: scorecard
