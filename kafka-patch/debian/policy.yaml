# An example for kafka-racks.sh autopilot. Give every autopilot of a cluster the same policy.
degrade:
  - topics: [orders, 'clicks-.*']  # regular expressions for whole names
    after: 30s                     # how long writes are rejected before the degrade
    restoreAfter: 5m               # how long the racks are in sync before the restore
    site: a                        # the rack that continues when only the link fails
leaders:
  - topics: [orders]
    racks: [a, b]                  # the best rack first
