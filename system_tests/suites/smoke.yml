# Quick: the harness itself, and one test of the plan.
smoke:
  - ../sanity/harness_test.py
  - ../sanity/networks_test.py
  - ../rack_outage/spanning_test.py
