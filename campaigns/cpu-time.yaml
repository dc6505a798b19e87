apiVersion: rackspan/v1
name: cpu-time
about: Runs equal-settings without delay, and with racks that are 2 ms and 20 ms apart.
parts:
  - workload: equal-settings
  - workload: equal-settings
    change:
      name: equal-settings-2ms
      about: Compares the CPU time of the brokers with stock Kafka's, with the same producer and racks 2 ms apart.
      cluster: {links: {default: 2ms}}
  - workload: equal-settings
    change:
      name: equal-settings-20ms
      about: Compares the CPU time of the brokers with stock Kafka's, with the same producer and racks 20 ms apart.
      cluster: {links: {default: 20ms}}
