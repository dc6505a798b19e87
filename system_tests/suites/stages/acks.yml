# The stage "acks system tests" with --full: all remaining tests, including those of a new folder.
# The shards divide this suite and racks.yml.
acks:
  included:
    - ../..
  excluded:
    # The folders of the other stages.
    - ../../failover
    - ../../proposals
    - ../../rack_outage
    - ../../recovery
    - ../../replication
    - ../../upgrade
left_by_safety:
  - ../../recovery/preferred_leader_test.py
