oncelog_add_tests(oncelog_base_tests unit result_test.cc)
