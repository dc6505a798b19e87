apiVersion: rackspan/v1
name: flush-price
about: >-
  Compares Rackspan with and without its flush to stock Kafka with and without flush.messages=1: the latency of keyed
  records, the peak throughput, and the bytes written. As root, each broker has an emulated cloud volume.
parts:
  - scenario: scorecard
    sections: [flush]
