# The C API, called through the shared library.
oncelog_add_tests(oncelog_c_tests unit
  abi_test.cc
  arguments_test.cc
  backend_test.cc
  callbacks_test.cc
  clients_test.cc
  consumer_async_test.cc
  fork_test.cc
  log_test.cc
  opening_test.cc
  parity_test.cc
  records_test.cc
  remote_test.cc
  transactions_test.cc)
# The tests initialise structs as C programs do.
add_library(oncelog_c_test_flags INTERFACE)
target_compile_options(oncelog_c_test_flags INTERFACE -Wno-missing-field-initializers)
target_link_libraries(oncelog_c_tests PRIVATE oncelog_c oncelog_c_test_flags)

add_test(NAME CAbi.ExportsExactlyTheFunctionsOfTheHeader
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/exports.sh $<TARGET_FILE:oncelog_c>
    ${PROJECT_SOURCE_DIR}/txn/include/oncelog/c)
set_tests_properties(CAbi.ExportsExactlyTheFunctionsOfTheHeader PROPERTIES LABELS "unit;c")
