apiVersion: rackspan/v1
name: scorecard
about: >-
  Compares latency, throughput, CPU time, transactions and failover with stock Kafka, with its defaults and with its
  best settings, under the loads of ordinary applications. Three racks are up to 100 ms apart. It ends with
  the price of the flush and a power cut of all racks.
parts:
  - scenario: scorecard
  - scenario: power-cut
