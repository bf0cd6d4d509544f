# The settings for listeners, TLS, SASL and the authorizer.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_topics_tests unit
    ../sim_broker.cc
    jaas_test.cc
    listener_settings_test.cc
    security_settings_test.cc)
  target_link_libraries(oncelog_topics_tests
    PRIVATE oncelog_torture oncelog_test_support GTest::gmock)
endif()
