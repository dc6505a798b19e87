# The stage "selected system tests" of --safety: the most telling test of subjects that are otherwise left to the
# shards.
selected:
  - ../../recovery/disks/flush_test.py::Flush.test_each_of_two_racks_keeps_every_record
  - ../../recovery/disks/full_disk_test.py::FullDisk.test_all_disks_fill_up_at_full_load
  - ../../recovery/preferred_leader_test.py::PreferredLeader.test_elected_on_request
  - ../../rack_outage/sites/cut_link_test.py::CutLink.test_with_the_controller_in_a_third_location
  - ../../upgrade/release_test.py::ReleaseUpgrade.test_the_previous_release_is_upgraded_and_starts_again_after_a_crash
