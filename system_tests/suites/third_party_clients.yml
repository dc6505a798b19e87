# Third-party clients: the matrix, and the purpose of the mapping of error codes.
third_party_clients:
  included:
    - ../third_party_clients
  excluded:  # Streams, Connect, MirrorMaker and Spark
    - ../third_party_clients/exactly_once_test.py
    - ../third_party_clients/slow_follower_test.py
    - ../third_party_clients/spark_test.py
