apiVersion: rackspan/v1
name: unequal-racks
about: The follower racks have round-trip times of 2 ms and 20 ms to the leader. There are no faults.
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
# 8 a second and connection: acks=all takes up to 40 ms, below level 3 a connection has one request at a time, and
# near 25 a second requests would wait for each other rather than for a rack.
load: {rate: 256, size: 200, connections: 32}
modes:
  - {name: minisr, role: candidate, acks: min.insync.replicas, label: acks=min.insync.replicas}
  - {name: all, role: baseline, acks: all, label: acks=all}
  - {name: all-again, role: control, acks: all, label: acks=all once more}
  - {name: one, role: least, acks: "1", label: acks=1}
blocks: {rounds: 10, seconds: 25, settle: 1, warmup: 30}
oracle: true
