if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_tools_tests unit
    tools/command_test.cc
    tools/compare_command_test.cc
    tools/demo_check_test.cc
    tools/dump_golden_test.cc
    tools/expect_test.cc
    tools/fault_rules_test.cc
    tools/hand_over_test.cc
    tools/hostile_use_test.cc
    tools/common/html_chart_test.cc
    tools/json_test.cc
    tools/left_journal_test.cc
    tools/lso_command_test.cc
    tools/move_command_test.cc
    tools/partition_writer_test.cc
    tools/pipeline_test.cc
    tools/repair_command_test.cc
    tools/script_parser_test.cc
    tools/torture_html_test.cc
    tools/view_page_test.cc)
  # Each file of tests/scripts, on a real directory and on the simulated disk.
  oncelog_add_tests(oncelog_scripts_tests unit scripts_test.cc)
  foreach(tests IN ITEMS oncelog_tools_tests oncelog_scripts_tests)
    target_link_libraries(${tests} PRIVATE oncelog_tools oncelog_test_support)
    target_compile_definitions(${tests} PRIVATE ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
    add_dependencies(${tests} oncelog_program)
  endforeach()
endif()
