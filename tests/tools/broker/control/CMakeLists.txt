# The controller client, against scripted controllers on a clock of their own.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_control_tests unit
    ../../metadata/metadata_replayer_test.cc
    lifecycle_test.cc
    metadata_follower_test.cc
    requests_test.cc
    socket_network_test.cc)
  target_link_libraries(oncelog_control_tests PRIVATE oncelog_broker oncelog_sim oncelog_test_support)
endif()
