# The stage "acks system tests" with --full: all remaining tests, including those of a new folder.
# The shards divide this suite and racks.yml.
acks:
  included:
    - ../..
  excluded:
    # The folders of the other stages.
    - ../../proposals
    - ../../rack_outage
    - ../../recovery
    - ../../replication
    - ../../upgrade
left_by_other_stages:
  - ../../rack_outage/sites
  - ../../recovery/disks
  - ../../recovery/preferred_leader_test.py
  - ../../replication/actions
  - ../../replication/relay
  - ../../replication/transactions
