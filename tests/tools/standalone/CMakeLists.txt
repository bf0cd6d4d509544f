# Not linked with oncelog_standalone_support, which would replace the isa-l that it is compared with.
oncelog_add_tests(oncelog_standalone_tests unit
  crc32c_test.cc ${PROJECT_SOURCE_DIR}/tools/common/standalone/crc32c.cc)
