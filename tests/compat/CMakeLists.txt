# The data of earlier releases stays readable. Each release has an archive that never changes.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_compat_tests unit
    archive.cc
    job_stores.cc
    log_stores.cc
    prepared_stores.cc
    releases_test.cc
    sidecar_times_test.cc)
  target_link_libraries(oncelog_compat_tests PRIVATE oncelog_test_support oncelog_sim)
  target_compile_definitions(oncelog_compat_tests
    PRIVATE ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
  add_dependencies(oncelog_compat_tests oncelog_program)
endif()
