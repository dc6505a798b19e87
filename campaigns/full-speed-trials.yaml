apiVersion: rackspan/v1
name: full-speed-trials
about: The throughput of the patched brokers beside unpatched ones, in six trials of both clusters.
parts:
  - workload: full-speed
    times: 6
    change:
      blocks: {rounds: 2, seconds: 6}
