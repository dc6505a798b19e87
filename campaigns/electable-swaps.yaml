apiVersion: rackspan/v1
name: electable-swaps
about: >-
  What swaps in electable sets cost acks=all. Followers hang for 80 ms at random times, the same for all modes. A second producer writes to the same partitions:
  with acks=min.insync.replicas, so that each has a set whose members are replaced, or with acks=1, so that none has; neither waits for a follower that hangs.
cluster:
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
topic:
  leaders: [a]
  partitions: 3
  replication: 3
  settings: {min.insync.replicas: 2, min.insync.racks: 2}
load: {rate: 400, size: 200, arrivals: poisson}
modes:
  - {name: swaps, role: candidate, level: 2, acks: all, label: acks=all with swaps, background: {acks: min.insync.replicas, rate: 150, swaps: true}}
  - {name: all, role: baseline, level: 2, acks: all, label: acks=all without a set, background: {acks: "1", rate: 150}}
  - {name: all-again, role: control, level: 2, acks: all, label: acks=all without a set once more, background: {acks: "1", rate: 150}}
stalls: {nodes: [b1, c1], seconds: 0.08, every: 1}
blocks: {rounds: 24, spare: 4, seconds: 4, settle: 0.5, warmup: 110}
