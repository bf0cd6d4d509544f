# The settings for listeners, TLS, SASL and the authorizer.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_security_settings_tests unit
    ../sim_broker.cc
    jaas_test.cc
    listener_settings_test.cc
    security_settings_test.cc)
  target_link_libraries(oncelog_security_settings_tests
    PRIVATE oncelog_torture oncelog_test_support GTest::gmock)
endif()
