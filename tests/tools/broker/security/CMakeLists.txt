# ACLs and SCRAM users: decisions, storage and admin APIs.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_security_tests unit
    ../sim_broker.cc
    acl_set_test.cc
    member_security_test.cc
    security_apis_test.cc
    security_storage_test.cc)
  target_link_libraries(oncelog_security_tests PRIVATE oncelog_torture oncelog_test_support)
endif()
