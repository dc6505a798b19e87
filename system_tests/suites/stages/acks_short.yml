# The stage "acks system tests" without --full: acks.yml without its long tests.
acks_short:
  included:
    - ../..
  excluded:
    # The folders of the other stages.
    - ../../proposals
    - ../../rack_outage
    - ../../recovery
    - ../../replication
    - ../../upgrade
    # Long tests, each with the quicker test that covers most of it.
    - ../../acks/electable_set_lost_test.py  # ElectableUncleanElectionsTest, of JUnit
    - ../../acks/lagging_follower_elected_test.py  # planned_move_test
    - ../../acks/leader_cut_off_test.py  # planned_move_test
    - ../../operations/alerts_test.py  # harness/tests/distribution/test_alerts.py
    - ../../operations/secured_test.py  # harness/tests/tools/test_every_script.py
    - ../../sanity/networks_test.py  # harness/tests/backends/network/test_netns_cluster.py
    - ../../third_party_clients/duplicates_test.py  # acks/exactly_once_test
    - ../../third_party_clients/exactly_once_test.py  # acks/exactly_once_test
    - ../../third_party_clients/fenced_leader_test.py  # LeaderHintsTest, of JUnit
    - ../../third_party_clients/lowered_minimum_test.py  # RejectedBatchesTest, of JUnit
    - ../../third_party_clients/mapping_test.py  # planned_move_test
    - ../../third_party_clients/matrix_test.py  # planned_move_test, with all clients
    - ../../third_party_clients/slow_follower_test.py  # acks/read_your_writes_test
    - ../../third_party_clients/spark_test.py  # rack_down_test, with other clients
    # One test of each of these is below.
    - ../../acks/compatibility_test.py
    - ../../sanity/harness_test.py
    - ../../third_party_clients/planned_move_test.py
single_tests:
  - ../../acks/compatibility_test.py::Compatibility.test_refused_by_brokers_that_do_not_know_it
  - ../../sanity/harness_test.py::Harness.test_a_node_that_fails_is_named
  - ../../third_party_clients/planned_move_test.py::ClientsMoved.test_nothing_is_lost_at_level_2
left_by_other_stages:
  included:  # without replication/relay, which RelayClientTest and RelayServerTest of JUnit cover
    - ../../rack_outage/sites
    - ../../recovery/disks
    - ../../recovery/preferred_leader_test.py
    - ../../replication/actions
    - ../../replication/transactions
  excluded:
    - ../../rack_outage/sites/traffic_test.py  # TrafficTest and RelaysTest, of JUnit
