apiVersion: rackspan/v1
name: rack-killed
about: >-
  In every block all brokers in a rack of followers are killed. Early ISR removal and early fencing are off, so the
  cluster notices after Kafka's default of about 9 s.
cluster:
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
  broker: {replica.early.removal.enable: false, broker.early.fencing.enable: false}
topic:
  leaders: [a]
  replication: 3
  settings: {min.insync.replicas: 2, min.insync.racks: 2}
load: {rate: 257, size: 200}
modes:
  - {name: minisr, role: candidate, acks: min.insync.replicas, label: acks=min.insync.replicas}
  - {name: all, role: baseline, acks: all, label: acks=all}
  - {name: all-again, role: control, acks: all, label: acks=all once more}
  - {name: one, role: least, acks: "1", label: acks=1}
blocks: {rounds: 6, seconds: 5, settle: 3, warmup: 30}
fault: {how: kill, target: "rack:c", seconds: 16, recover: 3}
