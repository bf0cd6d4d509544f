# Committed offsets, producers and consumers.
oncelog_add_tests(oncelog_clients_tests unit
  ../offsets/internal_partitions_test.cc
  ../offsets/offset_log_test.cc
  ../offsets/offset_store_test.cc
  ../offsets/offset_table_test.cc
  atomic_append_test.cc
  backend_test.cc
  changelog_size_test.cc
  client_limits_test.cc
  configure_test.cc
  consumed_input_test.cc
  consumer_resume_test.cc
  consumer_test.cc
  date_step_test.cc
  deferred_sync_test.cc
  delivery_callback_test.cc
  exactly_once_test.cc
  expected_offset_test.cc
  group_progress_test.cc
  job_warnings_test.cc
  listed_settings_test.cc
  pipeline_test.cc
  poll_limits_test.cc
  prepared_transaction_test.cc
  producer_lifetime_test.cc
  producer_test.cc
  resent_batches_test.cc
  resent_offsets_test.cc
  producer_timeout_test.cc
  service_owner_test.cc
  shared_descriptors_test.cc
  stored_start_test.cc
  table_entries_test.cc
  table_loss_test.cc
  table_test.cc
  topics_test.cc
  transaction_input_test.cc
  try_send_test.cc)
target_link_libraries(oncelog_clients_tests PRIVATE oncelog_test_support)
oncelog_add_journal_runs(oncelog_clients_tests unit)

# Random sequences of a job's and an operator's actions, compared with a model of the manual.
oncelog_add_tests(oncelog_job_model_tests unit job_model_test.cc)
target_link_libraries(oncelog_job_model_tests PRIVATE oncelog_test_support)

# A crash at every I/O operation of transactions, from the coordinator to the consumer.
oncelog_add_tests(oncelog_clients_sweep_tests crash
  clients_sweep_test.cc
  producer_sweep_test.cc
  ../coordinator/coordinator_sweep_test.cc)
target_link_libraries(oncelog_clients_sweep_tests PRIVATE oncelog_test_support)
oncelog_add_journal_runs(oncelog_clients_sweep_tests crash)

# Writes the directory that AtomicAppendTest in tests/kafka gives to Kafka.
add_executable(oncelog_atomic_writer atomic_writer.cc)
target_link_libraries(oncelog_atomic_writer PRIVATE oncelog oncelog_build_flags)
