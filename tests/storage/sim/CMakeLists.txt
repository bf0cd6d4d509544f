# The simulator's own tests.
oncelog_add_tests(oncelog_sim_tests unit
  bad_block_test.cc
  chosen_loss_test.cc
  fault_effects_test.cc
  fault_io_test.cc
  power_cut_test.cc
  sim_io_test.cc
  toy_log.cc
  toy_log_test.cc)
target_link_libraries(oncelog_sim_tests PRIVATE oncelog_sim)
