# The I/O scheduler: its rules on a simulated volume, and scheduled files on the real file system.
oncelog_add_tests(oncelog_scheduler_tests unit
  adaptive_store_test.cc
  bandwidth_share_test.cc
  io_admission_test.cc
  scheduled_files_test.cc
  tail_spacing_test.cc
  ../../txn/compaction/compaction_support.cc)
target_link_libraries(oncelog_scheduler_tests PRIVATE oncelog_test_support oncelog_sim)
