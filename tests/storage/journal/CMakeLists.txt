# The shared journal: format, ring, writer and replay, on the simulated disk.
oncelog_add_tests(oncelog_journal_tests unit
  background_pace_test.cc
  frame_arena_test.cc
  journal_entry_test.cc
  journal_format_test.cc
  journal_hole_test.cc
  ${PROJECT_SOURCE_DIR}/tests/recovery/journal/journal_identity_test.cc
  ${PROJECT_SOURCE_DIR}/tests/recovery/journal/journal_lies_test.cc
  journal_logs.cc
  ${PROJECT_SOURCE_DIR}/tests/recovery/journal/journal_new_segment_test.cc
  ${PROJECT_SOURCE_DIR}/tests/recovery/journal/journal_replay_test.cc
  journal_ring_test.cc
  journal_torture_test.cc
  journal_writer_test.cc
  tail_file_test.cc)
target_link_libraries(oncelog_journal_tests PRIVATE oncelog_sim)
