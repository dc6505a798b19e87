apiVersion: rackspan/v1
name: far-rack
about: >-
  The follower racks have round-trip times of 2 ms and 20 ms to the leader. Two racks are required, so
  acks=min.insync.replicas waits only for the nearer one.
cluster:
  backend: netns
  links: {a-b: 2ms, a-c: 20ms, b-c: 20ms}
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
topic:
  leaders: [a]
  replication: 3
  settings: {min.insync.replicas: 2, min.insync.racks: 2}
# 8 a second and connection: acks=all takes up to 40 ms, and below level 3 a connection has one request at a time.
load: {rate: 203, size: 200, connections: 25}
modes:
  - {name: minisr, role: candidate, acks: min.insync.replicas, label: acks=min.insync.replicas}
  - {name: all, role: baseline, acks: all, label: acks=all}
  - {name: all-again, role: control, acks: all, label: acks=all once more}
# On slow processors the JIT compiler saturated the first two rounds after 15 s. A p99 needs 10,000 records of a mode.
blocks: {rounds: 6, seconds: 8.3, settle: 0.5, warmup: 15, warmup_in_turns: 45}
