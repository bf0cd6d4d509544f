if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_tools_tests unit
    commands/command_test.cc
    commands/compare_command_test.cc
    commands/full_disk_test.cc
    commands/groups_command_test.cc
    commands/hostile_use_test.cc
    commands/journal_readers_test.cc
    commands/left_journal_test.cc
    commands/lso_command_test.cc
    commands/member_directory_test.cc
    commands/move_command_test.cc
    commands/retire_dir_command_test.cc
    commands/repair_command_test.cc
    commands/scram_user_command_test.cc
    commands/seed_range_test.cc
    commands/torture_command_test.cc
    commands/torture_html_test.cc
    common/json_test.cc
    common/lack_of_memory_test.cc
  common/text_pieces_test.cc
    common/properties_test.cc
    common/times_test.cc
    common/write_page_test.cc
    demo/demo_check_test.cc
    demo/pipeline_test.cc
    partition/dump_golden_test.cc
    partition/dump_range_test.cc
    partition/partition_writer_test.cc
    reading/habits_test.cc
    reading/stored_settings_test.cc
    reading/verdict_test.cc
    script/expect_test.cc
    script/fault_rules_test.cc
    script/refusal_test.cc
    script/script_parser_test.cc
    common/html_chart_test.cc
    view/view_page_test.cc)
  # Each file of tests/scripts, on a real directory and on the simulated disk.
  oncelog_add_tests(oncelog_scripts_tests unit script/scripts_test.cc)
  foreach(tests IN ITEMS oncelog_tools_tests oncelog_scripts_tests)
    target_link_libraries(${tests} PRIVATE oncelog_tools oncelog_test_support)
    target_compile_definitions(${tests} PRIVATE ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
    add_dependencies(${tests} oncelog_program)
  endforeach()
  add_subdirectory(remote)
  add_subdirectory(writes)
endif()
