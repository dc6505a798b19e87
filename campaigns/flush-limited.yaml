apiVersion: rackspan/v1
name: flush-limited
about: >-
  One producer writes as fast as it can to emulated volumes with a limit of bandwidth and IOPS, with and without
  flushes. A burst without them ends in the page cache, beyond the volume's limit. It needs root.
cluster:
  backend: netns
  links: {default: 2ms}
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
  disks: {file_system: ext4, write_latency: 1ms, bandwidth: 30m, iops: 3000}
  settings: {log.retention.check.interval.ms: 5000}
topic:
  leaders: [a, b, c]
  partitions: 24
  replication: 3
  settings: {min.insync.replicas: 2, segment.bytes: 33554432, retention.bytes: 33554432, file.delete.delay.ms: 1000}
load: {rate: 1000, size: 1000, unanswered_kib: 16384, spread: sticky, settings: {linger.ms: 5, batch.size: 256k}}
modes:
  - {name: flushed, role: baseline, label: Rackspan, topic: {min.insync.racks: 2}}
  - {name: unflushed, label: Rackspan without flush, topic: {min.insync.racks: 2, flush.before.ack: false}}
  - {name: stock, role: stock, distribution: stock, label: stock Kafka, broker: {num.replica.fetchers: 8}}
  - name: stock-flushed
    distribution: stock
    label: stock Kafka with flush.messages=1
    broker: {num.replica.fetchers: 8}
    topic: {flush.messages: 1}
ramp: {rates: [1000, 1000000], times: 1000, answered: 0.1}
record: histogram
# A mode settles for long, because its volume first writes back what the previous one has left in the page cache.
blocks: {rounds: 6, spare: 0, seconds: 4, settle: 15, warmup: 40}
limits: {send_lag_p99_ms: 60000, cpu_busy: 1, steal: 0.25}
