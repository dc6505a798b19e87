apiVersion: rackspan/v1
name: electable-tail
about: electable-racks for its p99, at a rate at which each block has one of its own and the JIT compiler ends its work sooner.
parts:
  - workload: electable-racks
    modes: [safe, naive, naive-again]
    change:
      load: {rate: 970}
      blocks: {rounds: 16, spare: 2, seconds: 10.5, settle: 0.3, warmup: 100} # 10,000 records carry a p99
