# Stores as a whole, on real directories and on the simulated machine.
oncelog_add_tests(oncelog_store_tests unit
  data_directory_test.cc
  driver_test.cc
  event_loop_test.cc
  lifetime_test.cc
  many_files_test.cc
  open_crash_test.cc
  open_many_test.cc
  platform_limits_test.cc
  replay_prefetch_test.cc
  store_support.cc
  stress_test.cc)
target_link_libraries(oncelog_store_tests PRIVATE oncelog_test_support)

# Failing disks, shortages and process state.
oncelog_add_tests(oncelog_store_fault_tests unit
  directory_lock_test.cc
  failure_isolation_test.cc
  interrupted_move_test.cc
  process_state_test.cc
  store_shortage_test.cc)
target_link_libraries(oncelog_store_fault_tests PRIVATE oncelog_test_support oncelog_sim)

# Shared flushes, deadlines and the paths that I/O takes.
oncelog_add_tests(oncelog_store_flush_tests unit
  batch_crash_test.cc
  caller_thread_test.cc
  flush_count_test.cc
  io_path_test.cc
  stale_checkpoint_test.cc
  store_calls_test.cc)
target_link_libraries(oncelog_store_flush_tests PRIVATE oncelog_test_support oncelog_sim)

# What an embedder gets without asking: stored settings, freed space, waits and read-only access.
oncelog_add_tests(oncelog_embedding_tests unit
  embedder_mode_test.cc
  long_poll_test.cc
  known_loss_test.cc
  named_settings_test.cc
  read_only_store_test.cc
  small_store_test.cc
  retention_warning_test.cc
  stored_settings_test.cc)
target_link_libraries(oncelog_embedding_tests PRIVATE oncelog_test_support oncelog_sim)
