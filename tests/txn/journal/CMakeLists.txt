# Stores that commit through the journal and write their segments later.
oncelog_add_tests(oncelog_write_behind_tests unit
  automatic_limits_test.cc
  bounded_wait_test.cc
  closing_reserve_test.cc
  commit_route_test.cc
  deferred_roll_test.cc
  early_write_test.cc
  failed_log_test.cc
  full_disk_tail_test.cc
  guard_test.cc
  journal_loss_test.cc
  journal_flushes_test.cc
  journal_machine.cc
  one_frame_commit_test.cc
  overlapping_write_test.cc
  pending_deletion_test.cc
  replay_content_test.cc
  replay_cost_test.cc
  replay_memory_test.cc
  save_with_tail_test.cc
  small_disk_test.cc
  small_transaction_test.cc
  space_budget_test.cc
  tail_fetch_test.cc
  tail_write_test.cc
  waiting_callers_test.cc)
target_link_libraries(oncelog_write_behind_tests PRIVATE oncelog_test_support)
