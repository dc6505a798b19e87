# The stage "failover and upgrade tests" of --safety.
failover:
  included:
    - ../../replication/early_failover_test.py
    - ../../replication/held_failover_test.py
    - ../../upgrade
  excluded:  # racks.yml has them
    - ../../upgrade/formatted_test.py  # rolling_test covers most of it
    # These need an earlier release, which takes minutes.
    - ../../upgrade/full_load_test.py
    - ../../upgrade/older_stock_test.py
    - ../../upgrade/release_test.py
    - ../../upgrade/stored_data_test.py
    - ../../upgrade/unversioned_test.py
