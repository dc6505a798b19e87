apiVersion: rackspan/v1
name: headline
about: >-
  The scorecard's main figures in under half an hour: latency, throughput, CPU time and bytes with equal client
  settings, the exactly-once cycle, failover, and the relay between two sites.
parts:
  - scenario: scorecard
    sections: [headline]
