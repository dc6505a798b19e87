apiVersion: rackspan/v1
name: full-speed
about: >-
  Producers send as fast as the brokers respond, like kafka-producer-perf-test. Rackspan is compared with stock Kafka.
  The two clusters take turns.
cluster:
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
  settings: {log.retention.check.interval.ms: 5000}
topic:
  leaders: [a]
  partitions: 3
  replication: 3
  # At full speed a trial writes more than a disk holds: old segments are deleted, on both clusters alike.
  settings: {min.insync.replicas: 2, segment.bytes: 134217728, retention.bytes: 268435456, file.delete.delay.ms: 1000}
load: {rate: 1000, size: 1000, connections: 2, unanswered_kib: 2048}
modes:
  # The same modes on both clusters: the JIT compiler makes its code for all that a broker has done.
  # Neither flushes; flush-price.yaml measures that.
  - name: all
    role: baseline
    acks: all
    label: acks=all
    topic: &unflushed {min.insync.racks: 2, flush.before.ack: false}
  - {name: all-again, role: control, acks: all, label: acks=all once more, topic: *unflushed}
  - {name: stock, role: stock, distribution: stock, acks: all, label: acks=all of stock Kafka}
  - {name: stock-again, role: stock-control, distribution: stock, acks: all, label: acks=all of stock Kafka once more}
# The second rate is beyond anybody: what is answered meanwhile is what the brokers can do.
ramp: {rates: [1000, 1000000]}
record: histogram
blocks: {rounds: 6, seconds: 8, settle: 1, warmup: 100}
# A step counts as beyond rather than as invalid: the machine is to be saturated.
limits: {send_lag_p99_ms: 50, cpu_busy: 1, steal: 0.05}
