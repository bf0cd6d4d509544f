# Key stores, principals and TLS connections, with certificates that the tests generate.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_security_tests unit
    principal_test.cc
    stores_test.cc
    tls_server_test.cc
    tls_stream_test.cc)
  target_link_libraries(oncelog_security_tests PRIVATE oncelog_broker oncelog_sim oncelog_test_support)
endif()
