# The transaction coordinator: its rules and the traps of its log.
oncelog_add_tests(oncelog_coordinator_tests unit
  ../log/partial_state_test.cc
  coordinator_test.cc
  coordinator_traps_test.cc
  coordinator_use_test.cc
  id_collision_test.cc
  many_ids_test.cc
  producer_ids_test.cc
  replaced_coordinator_test.cc
  replicated_coordinator_test.cc
  replicated_offsets_test.cc
  replicated_threads_test.cc
  sim_cluster.cc
  transaction_guard_test.cc
  transaction_recovery_test.cc
  transaction_rules_test.cc)
target_link_libraries(oncelog_coordinator_tests PRIVATE oncelog_test_support)
