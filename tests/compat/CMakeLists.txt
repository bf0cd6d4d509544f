# Programs and data of earlier releases keep working. Each release has a folder that never changes.
if(ONCELOG_BUILD_TOOLS)
  add_executable(oncelog_compat_0_1_0 0.1.0/program.cc)
  target_link_libraries(oncelog_compat_0_1_0 PRIVATE
    oncelog oncelog_sim oncelog_build_flags oncelog_test_flags)
  add_test(NAME Compatibility.Release_0_1_0
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check.sh 0.1.0
      $<TARGET_FILE:oncelog_compat_0_1_0> $<TARGET_FILE:oncelog_program>)
  set_tests_properties(Compatibility.Release_0_1_0 PROPERTIES
    LABELS compat TIMEOUT ${ONCELOG_TEST_TIMEOUT_S})
endif()
