oncelog_add_tests(oncelog_base_tests unit cache_line_test.cc result_test.cc)
