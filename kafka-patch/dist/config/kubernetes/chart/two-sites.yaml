# Values for two sites, with a third controller in a third location. Every topic gets two replicas in each site.
zones:
  - {name: a, zone: zone-a, firstId: 100, brokers: 2}
  - {name: b, zone: zone-b, firstId: 200, brokers: 2}
controllers:
  zones: [zone-a, zone-b, zone-c]
replicationFactor: 4
# This sends each record between the sites once instead of twice. See docs/operations/two-sites.md.
# settings: {replica.fetch.relay.enable: true}
