# The stage "rack system tests" without --full: racks.yml without its long tests.
racks_short:
  included:
    - ../../proposals
    - ../../rack_outage
    - ../../upgrade/formatted_test.py
    - ../../upgrade/full_load_test.py
    - ../../upgrade/older_stock_test.py
    - ../../upgrade/release_test.py
    - ../../upgrade/stored_data_test.py
    - ../../upgrade/unversioned_test.py
  excluded:
    - ../../rack_outage/sites  # acks_short.yml has it
    # The tests of ../plan.yml.
    - ../../rack_outage/spanning_test.py
    - ../../rack_outage/rack_down_test.py
    - ../../rack_outage/lowering_test.py
    - ../../rack_outage/thresholds_test.py
    - ../../rack_outage/default_test.py
    - ../../rack_outage/recovery_test.py
    # Long tests, each with the quicker test that covers most of it.
    - ../../proposals/kip_427/worked_examples_test.py  # rack_down_test, predictions_test
    - ../../proposals/kip_637/avoided_partitions_test.py  # ReadyPartitionsClusterTest, of JUnit
    - ../../rack_outage/controller_lost_test.py  # acks/silent_controller_test
    - ../../rack_outage/dark_rack_test.py  # UnreachableLeadersTest, of JUnit
    - ../../rack_outage/drain_test.py  # DrainVerbTest, of JUnit
    - ../../rack_outage/drawn_predictions_test.py  # predictions_test
    - ../../rack_outage/three_commands_test.py  # degrade_test
    - ../../rack_outage/two_racks_lost_test.py  # acks/rack_lost_test
    - ../../rack_outage/uneven_racks_test.py  # acks/min_racks_test
    - ../../rack_outage/waiting_test.py  # markers_test
    - ../../upgrade/release_test.py  # level_test
    - ../../upgrade/stored_data_test.py  # release_test, of which selected.yml has one test
    - ../../upgrade/unversioned_test.py  # LevelChangesTest and NodeRulesTest, of JUnit
    - ../../rack_outage/moved_racks_test.py  # one of its tests is below
single_tests:
  - ../../rack_outage/moved_racks_test.py::MovedRacks.test_a_wrong_label_is_corrected_without_a_lost_write
