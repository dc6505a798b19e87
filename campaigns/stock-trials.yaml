apiVersion: rackspan/v1
name: stock-trials
about: The patched brokers beside unpatched ones, in twelve trials of both clusters; rounds of one trial cannot separate the patches from the code that the JIT compiler made for each broker.
parts:
  - {workload: against-stock, times: 12}
