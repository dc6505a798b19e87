apiVersion: rackspan/v1
name: power-cut
about: >-
  All three racks lose power at once. Counts the acknowledged records that are lost on Rackspan and on stock Kafka.
  Without root, the cut is only simulated.
parts:
  - scenario: power-cut
