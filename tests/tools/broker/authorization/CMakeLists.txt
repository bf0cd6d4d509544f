# The authorization rules, on a simulated single node and a simulated member of a cluster.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_security_tests unit
    ../sim_broker.cc
    authorized_node.cc
    coordinator_rules_test.cc
    every_api_test.cc
    member_rules_test.cc
    sample_requests.cc
    topic_rules_test.cc)
  target_link_libraries(oncelog_security_tests PRIVATE oncelog_torture)
endif()
