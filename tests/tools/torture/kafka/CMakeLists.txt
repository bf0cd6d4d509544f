oncelog_add_tests(oncelog_loader_tests unit
  golden_load_test.cc
  image_test.cc
  seen_test.cc)
target_link_libraries(oncelog_loader_tests PRIVATE oncelog_test_support oncelog_sim)
