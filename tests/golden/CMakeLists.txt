oncelog_add_tests(oncelog_golden_tests unit
  changelog_test.cc
  golden_data_test.cc
  internal_logs_test.cc
  open_test.cc
  replay_test.cc)
target_link_libraries(oncelog_golden_tests PRIVATE oncelog_test_support)
