# The seam: its contract over the system's files and over the simulator, and what only one of them has.
oncelog_add_tests(oncelog_io_tests unit
  durable_write_test.cc
  huge_page_pool_test.cc
  io_contract.cc
  io_contract_test.cc
  io_queue_contract_test.cc
  io_threads_test.cc
  memory_limit_test.cc
  root_links_test.cc
  shortage_test.cc
  sim_io_contract.cc
  submitting_thread_test.cc
  system_io_contract.cc
  system_io_test.cc
  transfer_test.cc)
target_link_libraries(oncelog_io_tests PRIVATE oncelog_test_support oncelog::dependencies)

add_executable(oncelog_without_io_uring sandbox.cc without_io_uring.cc)
target_include_directories(oncelog_without_io_uring PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_without_io_uring PRIVATE oncelog_build_flags)
