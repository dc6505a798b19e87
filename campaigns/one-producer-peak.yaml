apiVersion: rackspan/v1
name: one-producer-peak
about: One Java producer writes as fast as it can to two racks that are 20 ms apart, on Rackspan and on stock Kafka.
cluster:
  backend: netns
  links: {a-b: 20ms}
  racks: {a: 1, b: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
  settings: {log.retention.check.interval.ms: 5000}
topic:
  leaders: [a]
  replication: 2
  settings: {min.insync.replicas: 2, segment.bytes: 134217728, retention.bytes: 268435456, file.delete.delay.ms: 1000}
load: {rate: 300, size: 1000, unanswered_kib: 256}
modes:
  - {name: all, role: baseline, acks: all, label: Rackspan, topic: {min.insync.racks: 2}}
  - {name: stock, role: stock, distribution: stock, acks: all, label: stock Kafka}
  - {name: stock-tuned, distribution: stock, acks: all, label: tuned stock Kafka, tuned: true}
search:
  objective: throughput
  settings: {batch.size: [64k, 128k], linger.ms: [5]}
# Neither cluster reaches the second rate, so the acknowledged rate is its throughput.
ramp: {rates: [300, 1000000], times: 1000}
record: histogram
blocks: {rounds: 6, spare: 2, seconds: 2, settle: 0.5, warmup: 20}
limits: {send_lag_p99_ms: 200, cpu_busy: 1, steal: 0.25}
