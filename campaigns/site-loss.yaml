apiVersion: rackspan/v1
name: site-loss
about: >-
  One of two sites falls out of sync, then the other loses its disks. Counts the acknowledged records that are lost on
  Rackspan, and on stock Kafka with min.insync.replicas of 2 and of 3.
parts:
  - scenario: site-loss
