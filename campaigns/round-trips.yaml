apiVersion: rackspan/v1
name: round-trips
about: Compares latency, throughput and CPU time of acks=all across two racks with stock Kafka, at several distances.
parts:
  - workload: one-producer
  - workload: one-producer
    change:
      name: many-producers
      about: Twenty-five producers write to two racks that are 100 ms apart, beside 1,000 idle partitions.
      topic: {idle_partitions: 1000}
      load: {rate: 197, connections: 25, arrivals: poisson}
      blocks: {seconds: 8.7, warmup: 30}
  - workload: one-producer
    change:
      name: one-producer-20ms
      about: One producer writes to two racks that are 20 ms apart.
      cluster: {links: {a-b: 20ms}}
      load: {rate: 157}
  - workload: one-producer
    change:
      name: many-producers-20ms
      about: Twenty-five producers write to two racks that are 20 ms apart.
      cluster: {links: {a-b: 20ms}}
      load: {rate: 203, connections: 25, arrivals: poisson}
      blocks: {warmup: 30}
  - workload: one-producer
    change:
      name: busy-partitions
      about: Five producers write 5,000 records per second to 200 partitions in two racks that are 20 ms apart.
      cluster: {links: {a-b: 20ms}}
      topic: {partitions: 200}
      load: {rate: 5003, connections: 5}
      blocks: {warmup: 45}
      limits: {cpu_busy: 1, send_lag_p99_ms: 50}
  - workload: one-producer
    change:
      name: one-producer-2ms
      about: One producer writes to two racks that are 2 ms apart.
      cluster: {links: {a-b: 2ms}}
      load: {rate: 970}
      blocks: {warmup: 30}
      limits: {cpu_busy: 1, rtt_off: 0.5}
  - workload: one-producer
    change:
      name: one-producer-0ms
      about: One producer writes to two racks without added delay.
      cluster: {links: {a-b: 0ms}}
      load: {rate: 970}
      blocks: {warmup: 30}
      limits: {cpu_busy: 1}
  - workload: one-producer-peak
  - workload: one-producer-peak
    change:
      name: peak-2ms
      about: One producer writes as fast as it can to two racks that are 2 ms apart.
      cluster: {links: {a-b: 2ms}}
      limits: {rtt_off: 1}
  - workload: one-producer-peak
    change:
      name: peak-0ms
      about: One producer writes as fast as it can to two racks without added delay.
      cluster: {links: {a-b: 0ms}}
