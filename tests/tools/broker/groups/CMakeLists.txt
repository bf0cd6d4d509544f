# Consumer groups of the broker, on a clock of their own.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_groups_tests unit
    assignors_test.cc
    consumer_group_test.cc
    group_chaos_test.cc
    group_test.cc
    groups_test.cc
    topic_pattern_test.cc)
  target_link_libraries(oncelog_groups_tests PRIVATE
    oncelog_tools oncelog_test_support oncelog_sim)
endif()
