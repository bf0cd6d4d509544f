if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_migrate_tests unit
    checkpoint_test.cc
    completeness_test.cc
    compression_test.cc
    live_checkpoint_test.cc
    retention_test.cc
    rules_test.cc
    source_test.cc)
  target_link_libraries(oncelog_migrate_tests PRIVATE oncelog_tools oncelog_test_support)
  target_compile_definitions(oncelog_migrate_tests
    PRIVATE ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
  add_dependencies(oncelog_migrate_tests oncelog_program)
endif()
