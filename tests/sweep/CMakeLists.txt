# On the simulated disk, slower than the rest, still in every run: a crash at every I/O operation, and
# each call of the engine with its n-th one failing, for every n.
oncelog_add_tests(oncelog_sweep_tests crash
  crash_sweep_test.cc
  nth_io_test.cc
  tested_log.cc)
target_link_libraries(oncelog_sweep_tests PRIVATE oncelog_test_support)
oncelog_add_journal_runs(oncelog_sweep_tests crash)
