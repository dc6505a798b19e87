# The stage "replication tests" of --safety.
replication:
  included:
    - ../../replication
  excluded:
    # failover.yml has these.
    - ../../replication/early_failover_test.py
    - ../../replication/held_failover_test.py
    # acks.yml has these.
    - ../../replication/actions
    - ../../replication/relay
    - ../../replication/transactions
