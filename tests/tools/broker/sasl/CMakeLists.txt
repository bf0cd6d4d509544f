# SASL: the mechanisms, the broker's side of a connection, and its logins to other nodes.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_security_tests unit
    ../authorization/sample_requests.cc
    ../sim_broker.cc
    authenticator_test.cc
    fuzzer_seeds_test.cc
    mechanisms_test.cc
    sasl_network_test.cc
    unauthenticated_test.cc)
  target_link_libraries(oncelog_security_tests PRIVATE oncelog_torture oncelog_test_support)
endif()
