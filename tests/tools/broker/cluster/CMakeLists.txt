# A broker as a member of a cluster: its settings, its logs and its requests.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_replication_tests unit
    cluster_settings_test.cc
    cluster_topics_test.cc
    dynamic_settings_test.cc
    member_test.cc
    replica_config_test.cc)
  target_link_libraries(oncelog_replication_tests PRIVATE oncelog_torture oncelog_test_support)
endif()
