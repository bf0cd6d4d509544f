oncelog_add_tests(oncelog_remote_command_tests unit
  bucket_commands_test.cc
  replica_switch_test.cc restore_test.cc
  tiered_partition_test.cc)
target_link_libraries(oncelog_remote_command_tests PRIVATE oncelog_tools)
target_compile_definitions(oncelog_remote_command_tests
  PRIVATE ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
add_dependencies(oncelog_remote_command_tests oncelog_program)
