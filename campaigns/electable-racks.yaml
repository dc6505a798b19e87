apiVersion: rackspan/v1
name: electable-racks
about: >-
  acks=min.insync.replicas is compared at levels 2 and 1 of rackspan.version, with follower racks 2 ms and 20 ms away.
  The two clusters take turns.
cluster:
  backend: netns
  links: {a-b: 2ms, a-c: 20ms, b-c: 20ms}
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
  settings: {broker.session.timeout.ms: 60000}
topic:
  leaders: [a]
  replication: 3
  settings: {min.insync.replicas: 2, min.insync.racks: 2}
# 8 a second and connection: acks=all takes up to 40 ms, and below level 3 a connection has one request at a time.
load: {rate: 203, size: 200, connections: 25}
modes:
  - {name: safe, role: candidate, level: 2, acks: min.insync.replicas, label: acks=min.insync.replicas at level 2}
  - {name: naive, role: baseline, level: 1, acks: min.insync.replicas, label: acks=min.insync.replicas at level 1}
  - {name: naive-again, role: control, level: 1, acks: min.insync.replicas, label: acks=min.insync.replicas at level 1 once more}
  - {name: all, level: 2, acks: all, label: acks=all at level 2}
blocks: {rounds: 20, seconds: 8, settle: 1, warmup: 90}
