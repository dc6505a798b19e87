# The stage "replication tests" of --safety.
replication:
  - ../../replication
