apiVersion: rackspan/v1
name: one-producer
about: One Java producer writes with acks=all to two racks that are 100 ms apart, on Rackspan and on stock Kafka.
cluster:
  backend: netns
  links: {a-b: 100ms}
  racks: {a: 1, b: 1}
  controllers: 1
  profile: kafka-defaults
  jvm: full
  metrics: false
topic:
  leaders: [a]
  replication: 2
  settings: {min.insync.replicas: 2}
# The producer has five requests in flight at most, so more than five records in a round trip would wait in it.
load: {rate: 37, size: 200}
modes:
  - {name: all, role: baseline, acks: all, label: Rackspan, topic: {min.insync.racks: 2}}
  - {name: no-flush, acks: all, label: Rackspan without flush, topic: {min.insync.racks: 2, flush.before.ack: false}}
  - {name: stock, role: stock, distribution: stock, acks: all, label: stock Kafka}
  - {name: stock-tuned, distribution: stock, acks: all, label: tuned stock Kafka, tuned: true}
search:
  settings: {max.in.flight.requests.per.connection: [1], linger.ms: [5, 25, 125], batch.size: [128k]}
blocks: {rounds: 6, spare: 2, seconds: 3, settle: 1, warmup: 15}
