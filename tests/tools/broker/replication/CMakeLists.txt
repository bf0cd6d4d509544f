# Partition replication: its rules alone, and whole brokers in the simulator.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_replication_tests unit
    concurrent_flush_test.cc
    follower_rules_test.cc
    leader_state_test.cc
    overlap_test.cc
    repair_cost_test.cc
    repair_test.cc
    replica_health_test.cc
    replication_test.cc
    survey_rules_test.cc
    throttle_test.cc)
  target_link_libraries(oncelog_replication_tests PRIVATE
    oncelog_torture oncelog_test_support)
  oncelog_add_tests(oncelog_replication_tests unit cloned_cluster_test.cc tiered_replicas_test.cc
    tiered_histories_test.cc tiered_last_copy_test.cc tiered_recovery_test.cc tiering_switch_test.cc)
  target_link_libraries(oncelog_replication_tests PRIVATE
    oncelog_torture oncelog_test_support)
endif()
