apiVersion: rackspan/v1
name: against-stock
about: Rackspan is compared with stock Kafka, without faults. The two clusters take turns.
cluster:
  racks: {a: 1, b: 1, c: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
topic:
  leaders: [a]
  replication: 3
  settings: {min.insync.replicas: 2}
load: {rate: 970, size: 200}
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
record: histogram
# Short blocks: the speed of a machine changes within seconds, and all modes of a round are to meet the same.
blocks: {rounds: 100, spare: 0, seconds: 0.22, settle: 0.04, warmup: 105} # 200 records carry a median
# One compilation fills a processor for as long as such a block: it counts as measured, for stock and patched alike.
limits: {cpu_busy: 1}
