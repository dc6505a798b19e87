# Quick tests that hold for any correct Kafka broker, stock or Rackspan.
any_broker:
  - ../sanity/any_broker_test.py
