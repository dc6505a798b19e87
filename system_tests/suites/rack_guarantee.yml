# The quickest tests of the plan, which `rackspan run --distribution` runs on a custom build of Rackspan.
rack_guarantee:
  - ../rack_outage/spanning_test.py
  - ../rack_outage/thresholds_test.py
  - ../rack_outage/recovery_test.py
