# Transactions and groups across the brokers of a simulated cluster.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_replication_tests unit
    cluster_groups_test.cc
    cluster_transactions_test.cc
    mode_test.cc
    refused_peer_test.cc)
  target_link_libraries(oncelog_replication_tests PRIVATE oncelog_tools)
endif()
