# The stage "rack system tests" with --full. The shards divide this suite and acks.yml.
racks:
  included:
    - ../../proposals
    - ../../rack_outage
    - ../../upgrade/formatted_test.py
    - ../../upgrade/full_load_test.py
    - ../../upgrade/older_stock_test.py
    - ../../upgrade/release_test.py
    - ../../upgrade/stored_data_test.py  # Its cases are adjacent, so a shard builds at most one of their releases.
    - ../../upgrade/unversioned_test.py
  excluded:
    - ../../rack_outage/sites  # acks.yml has it
    # The tests of ../plan.yml.
    - ../../rack_outage/spanning_test.py
    - ../../rack_outage/rack_down_test.py
    - ../../rack_outage/lowering_test.py
    - ../../rack_outage/thresholds_test.py
    - ../../rack_outage/default_test.py
    - ../../rack_outage/recovery_test.py
