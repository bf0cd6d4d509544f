# The torture tool's own parts: its oracle first of all, which must see what it is there to see.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_torture_tests unit
    api_coverage_test.cc
    check_counts_test.cc
    check_test.cc
    compacted_history_test.cc
    corruption_run_test.cc
    event_test.cc
    history_test.cc
    history_export_test.cc
    html_report_test.cc
    overlap_coverage_test.cc
    kafka/broker_test.cc
    kafka/image_test.cc
    seed_coverage_test.cc
    shared_disk_test.cc
    sim_run_test.cc
    store_model_test.cc
    txn_run_test.cc
    violation_test.cc)
  target_link_libraries(oncelog_torture_tests PRIVATE oncelog_test_support)
  target_compile_definitions(oncelog_torture_tests PRIVATE ONCELOG_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  oncelog_add_tests(oncelog_torture_harness_tests unit
    harness_test.cc)
  target_link_libraries(oncelog_torture_harness_tests PRIVATE oncelog_test_support)
  oncelog_add_tests(oncelog_torture_tiered_tests unit tiered_run_test.cc workload_test.cc)
  target_link_libraries(oncelog_torture_tiered_tests PRIVATE oncelog_torture)
  oncelog_add_tests(oncelog_torture_cluster_tests unit
    cluster/cluster_run_test.cc
    cluster/controller_model_test.cc)
  target_link_libraries(oncelog_torture_cluster_tests PRIVATE oncelog_torture)
endif()
