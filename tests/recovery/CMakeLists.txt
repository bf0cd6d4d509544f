oncelog_add_tests(oncelog_recovery_tests unit
  ../storage/segment/file_names_test.cc
  analysis/crash_states_test.cc
  analysis/gap_states_test.cc
  analysis/golden_recovery_test.cc
  analysis/index_traps_test.cc
  analysis/mutation_test.cc
  analysis/odd_entries_test.cc
  analysis/raised_offset_test.cc
  analysis/scaling_test.cc
  analysis/sidecar_states_test.cc
  analysis/traps_test.cc
  apply/crash_in_recovery_test.cc
  apply/data_preservation_test.cc
  apply/repeated_recovery_test.cc
  inspect/decode_limit_test.cc
  inspect/explain_lso_test.cc
  inspect/verify_test.cc
  plan/classify_test.cc
  plan/interrupted_deletion_test.cc
  plan/kafka_truncation_test.cc
  plan/plan_invariants_test.cc
  plan/verdict_test.cc
  recovery_support.cc)
target_link_libraries(oncelog_recovery_tests PRIVATE
  oncelog_sim oncelog_test_support GTest::gmock)
