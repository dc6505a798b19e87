apiVersion: rackspan/v1
name: racks-2ms
about: All racks are 2 ms apart (round trip), like availability zones in one region. There are no faults.
cluster:
  backend: netns
  links: {default: 2ms}
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
topic:
  leaders: [a]
  replication: 3
  settings: {min.insync.replicas: 2, min.insync.racks: 2}
# So many that followers' fetches never stand waiting for a record, as on a busy broker: otherwise one record answers
# both at once. 50 a second and connection, since below level 3 a connection has one request at a time.
load: {rate: 803, size: 200, connections: 16}
modes:
  - {name: minisr, role: candidate, acks: min.insync.replicas, label: acks=min.insync.replicas}
  - {name: all, role: baseline, acks: all, label: acks=all}
  - {name: all-again, role: control, acks: all, label: acks=all once more}
  - {name: one, role: least, acks: "1", label: acks=1}
blocks: {rounds: 10, seconds: 20, settle: 1, warmup: 30}
oracle: true
