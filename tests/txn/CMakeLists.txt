# Logs and stores, on the simulated machine and on the real one.
oncelog_add_tests(oncelog_txn_tests unit
  append/deferred_sync_test.cc
  append/log_append_test.cc
  append/log_durability_test.cc
  append/log_fsync_test.cc
  append/log_idempotence_test.cc
  append/producer_expiry_test.cc
  append/producer_times_test.cc
  log/log_start_truncation_test.cc
  log/rebuilt_state_test.cc
  log/rebuilt_transactions_test.cc
  log/saved_producers_test.cc
  append/log_journal_test.cc
  append/log_roll_test.cc
  append/log_zero_ahead_test.cc
  append/unsynced_tail_test.cc
  compaction/compaction_meanwhile_test.cc
  compaction/compaction_parts_test.cc
  compaction/compaction_support.cc
  compaction/compaction_traps_test.cc
  compaction/log_compaction_crash_test.cc
  compaction/log_compaction_cut_test.cc
  compaction/log_compaction_golden_test.cc
  compaction/log_compaction_test.cc
  compaction/malformed_batch_test.cc
  compaction/pending_swaps_test.cc
  compaction/truncate_compacted_test.cc
  datadir/file_removal_test.cc
  datadir/format_version_test.cc
  datadir/full_disk_support.cc
  datadir/full_disk_test.cc
  datadir/left_journal_test.cc
  datadir/reserve_test.cc
  log/damaged_replica_test.cc
  log/log_epoch_file_test.cc
  log/log_failures_test.cc
  log/log_gate_test.cc
  log/log_insight_test.cc
  log/log_limits_test.cc
  log/log_offsets_test.cc
  log/log_report_test.cc
  log/log_shortage_test.cc
  log/log_transactions_test.cc
  log/log_traps_test.cc
  log/log_truncate_test.cc
  log/task_test.cc
  log/log_unreplicated_test.cc
  log/permitted_outcomes_test.cc
  maintenance/background_tasks_test.cc
  maintenance/log_retention_test.cc
  maintenance/retention_test.cc
  read/fetch_corruption_test.cc
  read/range_walk_test.cc
  read/log_fetch_pages_test.cc
  read/log_fetch_test.cc
  store/append_steps_test.cc
  store/event_loop_calls_test.cc
  store/log_placement_test.cc
  records/internal_records_test.cc
  shard/metrics_test.cc
  segment/hard_link_test.cc
  segment/lent_pages_test.cc
  store/housekeeping_test.cc
  store/shared_directory_test.cc
  store/move_log_test.cc)
target_link_libraries(oncelog_txn_tests PRIVATE oncelog_test_support oncelog_sim)

# Appending and reading records, the end offset of a fetch, and the user's data.
oncelog_add_tests(oncelog_log_records_tests unit
  log/append_records_test.cc
  log/user_data_test.cc
  read/fetch_end_test.cc
  read/record_read_model_test.cc
  read/record_read_test.cc
  remote/remote_records_test.cc
  remote/tiered_node.cc)
target_link_libraries(oncelog_log_records_tests PRIVATE oncelog_test_support oncelog_sim)

# Batches that have the sequences of an earlier one.
oncelog_add_tests(oncelog_duplicate_tests unit
  append/duplicate_records_test.cc
  append/duplicate_timing_test.cc
  compaction/compaction_support.cc)
target_link_libraries(oncelog_duplicate_tests PRIVATE oncelog_test_support oncelog_sim)

# What each reader of segments does with corrupt bytes, and operations that overlap.
oncelog_add_tests(oncelog_corruption_tests unit
  compaction/compaction_support.cc
  corruption/absent_segments_test.cc
  corruption/compaction_corruption_test.cc
  corruption/deleted_records_test.cc
  corruption/derived_state_test.cc
  corruption/epoch_history_test.cc
  corruption/failed_operation_test.cc
  corruption/false_alarm_test.cc
  corruption/known_corruption_test.cc
  corruption/overlap_test.cc
  corruption/overlapping_batches_test.cc
  corruption/real_disk_test.cc
  corruption/snapshot_after_gap_test.cc)
target_link_libraries(oncelog_corruption_tests PRIVATE oncelog_test_support oncelog_sim)

# The bytes and syncs that each public call costs.
oncelog_add_tests(oncelog_cost_tests unit
  cost/broker_call_cost_test.cc
  cost/call_counter.cc
  cost/job_cost_test.cc
  cost/cost_test.cc
  cost/cost_world.cc
  cost/fetch_call_cost_test.cc
  cost/interrupted_work_test.cc
  cost/repeated_read_test.cc
  cost/restart_cost_test.cc
  cost/stream_cost_test.cc
  cost/system_call_cost_test.cc
  cost/tick_cost_test.cc
  cost/tiered_rows.cc
  cost/transaction_rows.cc)
target_link_libraries(oncelog_cost_tests PRIVATE oncelog_test_support oncelog_sim)

# The memory of queues, caches and clients. It replaces the allocation functions, which
# ThreadSanitizer's runtime does not allow.
if(NOT ONCELOG_SANITIZE MATCHES thread)
  oncelog_add_tests(oncelog_memory_tests unit
    cost/heap_meter.cc
    cost/memory_test.cc
    cost/replica_memory_test.cc)
  target_link_libraries(oncelog_memory_tests PRIVATE oncelog_test_support oncelog_sim)
endif()

# What a store does to the program that embeds it.
oncelog_add_tests(oncelog_host_tests unit
  host/queue_limit_test.cc
  host/short_runs_test.cc
  host/store_threads_test.cc
  host/throwing_callback_test.cc)
target_link_libraries(oncelog_host_tests PRIVATE oncelog_test_support oncelog_sim)

# The calls that every broker makes, and the mistakes that its author or its clients can make.
oncelog_add_tests(oncelog_embedding_tests unit
  embedding/fetch_wait_test.cc
  embedding/internal_topics_test.cc
  embedding/produce_request_test.cc
  embedding/produce_test.cc
  embedding/queue_lifetime_test.cc
  embedding/refused_batch_test.cc
  embedding/response_error_test.cc
  embedding/topic_lifetime_test.cc)
target_link_libraries(oncelog_embedding_tests PRIVATE oncelog_test_support oncelog_sim)

# The calls of a broker that replicates.
oncelog_add_tests(oncelog_log_replication_tests unit
  log/duplicate_search_test.cc
  log/failover_test.cc
  log/former_follower_test.cc
  log/log_replication_test.cc
  log/unsynced_fetch_test.cc
  store/store_identity_test.cc)
target_link_libraries(oncelog_log_replication_tests PRIVATE oncelog_test_support oncelog_sim)

# The public API that works on files without a Store.
oncelog_add_tests(oncelog_offline_tests unit
  offline/follow_and_seek_test.cc
  offline/follower_reads_test.cc
  offline/healthy_log_test.cc
  offline/inspect_test.cc
  offline/journal_view_test.cc
  offline/next_batch_test.cc
  offline/recorded_loss_test.cc
  offline/repair_test.cc
  offline/running_writer_test.cc
  offline/segment_repair_test.cc
  offline/trusted_segments_test.cc)
target_link_libraries(oncelog_offline_tests PRIVATE oncelog_test_support oncelog_sim)

# The copier behind backups, restores and moves.
oncelog_add_tests(oncelog_copy_tests unit
  copy/backup_cost_test.cc
  copy/directory_backup_test.cc
  copy/directory_source_test.cc
  copy/log_copy_test.cc
  copy/store_backup_test.cc
  copy/unsynced_header_test.cc)
target_link_libraries(oncelog_copy_tests PRIVATE oncelog_test_support oncelog_sim)

# Stores with several shards.
oncelog_add_tests(oncelog_shard_tests unit
  shard/interrupted_deletion_test.cc
  shard/journal_identity_test.cc
  shard/round_executor_test.cc
  shard/sharded_store_test.cc
  shard/sharded_threads_test.cc
  shard/stall_detector_test.cc
  shard/transaction_outage_test.cc)
target_link_libraries(oncelog_shard_tests PRIVATE oncelog_test_support oncelog_sim)

# Where logs are stored: missing data directories, and unfinished moves and deletions.
oncelog_add_tests(oncelog_catalog_tests unit
  catalog/catalog_file_test.cc
  catalog/missing_directory_test.cc
  catalog/unfinished_operation_test.cc)
target_link_libraries(oncelog_catalog_tests PRIVATE oncelog_test_support oncelog_sim)

# Tiered storage.
oncelog_add_tests(oncelog_remote_tests unit
  remote/bucket_maintenance_test.cc
  remote/bucket_ownership_test.cc
  remote/concurrent_expiry_test.cc
  remote/failed_switch_test.cc
  remote/file_object_store_test.cc
  remote/later_release_test.cc
  remote/local_damage_test.cc
  remote/manifest_test.cc
  remote/kafka_history_test.cc
  remote/remote_history_test.cc
  remote/remote_read_test.cc
  remote/remote_replica_test.cc
  remote/switch_record_test.cc
  remote/remote_threads_test.cc
  remote/remote_upload_test.cc
  remote/stale_log_test.cc
  remote/tier_mode_test.cc
  remote/tiered_retention_test.cc
  remote/upload_timing_test.cc
  remote/tiered_node.cc)
target_link_libraries(oncelog_remote_tests PRIVATE oncelog_test_support oncelog_sim)
oncelog_add_journal_runs(oncelog_remote_tests unit)
