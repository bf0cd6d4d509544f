# Real processes that are killed, on the real file system of the machine.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_torture_kill_tests crash
    kill_test.cc
    power_test.cc)
  target_link_libraries(oncelog_torture_kill_tests PRIVATE oncelog_torture oncelog_test_support)
endif()
