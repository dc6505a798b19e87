apiVersion: rackspan/v1
name: equal-settings
about: >-
  Compares the CPU time of the brokers with stock Kafka's, with the same producer, without flushes and without delay.
  The rounds include the end of the warm-up, and the profiles after them show warm brokers.
cluster:
  backend: netns
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
topic: {leaders: [a, b, c], partitions: 24, replication: 3, settings: {min.insync.replicas: 2}}
load: {rate: 1000, size: 1000, settings: {linger.ms: 5}}
modes:
  - {name: rackspan, role: candidate, label: Rackspan, topic: {min.insync.racks: 2, flush.before.ack: false}}
  - {name: stock, role: baseline, label: stock Kafka, distribution: stock}
control: false # Its topic would add idle partitions to the fetches of one cluster.
record: histogram
blocks: {rounds: 12, spare: 0, seconds: 3, settle: 0.5, warmup: 110}
profiler: {seconds: 10}
limits: {cpu_busy: 1, rtt_off: 1, send_lag_p99_ms: 50}
