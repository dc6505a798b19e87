apiVersion: rackspan/v1
name: electable-tail
about: electable-racks for its p99, in many short blocks and without the optimising JIT compiler, which works in bursts for many minutes at this rate.
parts:
  - workload: electable-racks
    modes: [safe, naive, naive-again]
    change:
      cluster: {jvm: quick}
      blocks: {rounds: 40, seconds: 4.4, warmup: 60}
