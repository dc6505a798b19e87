# The stage "recovery tests" of --safety.
recovery:
  included:
    - ../../recovery
  excluded:  # acks.yml has them
    - ../../recovery/disks
    - ../../recovery/preferred_leader_test.py  # its test in selected.yml covers most of it
