# Programs and data of earlier releases keep working. Each release has a folder that never changes.
if(ONCELOG_BUILD_TOOLS)
  foreach(release IN ITEMS 0.1.0 0.1.1 0.1.2 0.1.3 0.1.4 0.1.5 0.1.6 0.1.7 0.1.8)
    string(REPLACE . _ name ${release})
    add_executable(oncelog_compat_${name} ${release}/program.cc)
    target_link_libraries(oncelog_compat_${name} PRIVATE
      oncelog oncelog_sim oncelog_build_flags oncelog_test_flags)
    add_test(NAME Compatibility.Release_${name}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check.sh ${release}
        $<TARGET_FILE:oncelog_compat_${name}> $<TARGET_FILE:oncelog_program>)
    set_tests_properties(Compatibility.Release_${name} PROPERTIES
      LABELS compat TIMEOUT ${ONCELOG_TEST_TIMEOUT_S})
  endforeach()
endif()
