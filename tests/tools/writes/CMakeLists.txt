oncelog_add_tests(oncelog_writes_tests unit
  ../../txn/cost/call_counter.cc
  advice_test.cc
  command_cost_test.cc
  every_command_test.cc
  interrupt_test.cc
  many_partitions_test.cc
  overlay_test.cc
  produce_batches_test.cc
  produce_input_test.cc
  recover_transactions_test.cc
  refused_start_test.cc
  run_as_root_test.cc
  safeguards_test.cc
  several_directories_test.cc
  torture_run_test.cc)
target_link_libraries(oncelog_writes_tests PRIVATE oncelog_tools oncelog_test_support)
target_compile_definitions(oncelog_writes_tests
  PRIVATE ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
add_dependencies(oncelog_writes_tests oncelog_program)
