// The binary interface of liboncelog_c.so.1. These values never change; new ones are appended.
#include <cstddef>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

using Numbers = std::vector<std::size_t>;

TEST(CAbi, APartitionBatchKeepsItsLayout) {
  using S = oncelog_partition_batch;
  EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, log), offsetof(S, buffer), sizeof(S)}),
            (Numbers{0, 8, 16, 24}));
}

// A struct that grows needs its first size in kFirstSize (txn/c/arguments.h).
TEST(CAbi, StructsKeepTheirLayout) {
  {
    using S = oncelog_bytes;
    EXPECT_EQ((Numbers{offsetof(S, data), offsetof(S, size), sizeof(S)}), (Numbers{0, 8, 16}));
  }
  {
    using S = oncelog_header;
    EXPECT_EQ((Numbers{offsetof(S, key), offsetof(S, value), sizeof(S)}), (Numbers{0, 16, 32}));
  }
  {
    using S = oncelog_record;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, offset), offsetof(S, timestamp_ms),
                       offsetof(S, key), offsetof(S, value), offsetof(S, headers),
                       offsetof(S, header_count), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 40, 56, 64, 72}));
  }
  {
    using S = oncelog_batch_options;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, flags), offsetof(S, codec),
                       offsetof(S, producer_id), offsetof(S, producer_epoch),
                       offsetof(S, base_sequence), offsetof(S, compression_level), sizeof(S)}),
              (Numbers{0, 8, 12, 16, 24, 28, 32, 40}));
  }
  {
    using S = oncelog_batch;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, bytes), offsetof(S, base_offset),
                 offsetof(S, last_offset), offsetof(S, max_timestamp_ms), offsetof(S, producer_id),
                 offsetof(S, producer_epoch), offsetof(S, base_sequence), offsetof(S, leader_epoch),
                 offsetof(S, record_count), offsetof(S, codec), offsetof(S, flags), sizeof(S)}),
        (Numbers{0, 8, 24, 32, 40, 48, 56, 60, 64, 68, 72, 76, 80}));
  }
  {
    using S = oncelog_append_options;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, flags), offsetof(S, origin),
                       offsetof(S, leader_epoch), offsetof(S, transaction_version),
                       offsetof(S, guard), offsetof(S, expected_offset), sizeof(S)}),
              (Numbers{0, 8, 12, 16, 20, 24, 32, 40}));
  }
  {
    using S = oncelog_append_result;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, first_offset), offsetof(S, last_offset),
                 offsetof(S, log_append_time_ms), offsetof(S, log_start), offsetof(S, duplicate),
                 offsetof(S, durable), sizeof(S)}),
        (Numbers{0, 8, 16, 24, 32, 40, 44, 48}));
  }
  {
    using S = oncelog_watermarks;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, log_start), offsetof(S, last_stable),
                       offsetof(S, high_watermark), offsetof(S, durable_end), offsetof(S, log_end),
                       offsetof(S, acknowledged_end), offsetof(S, unsynced_end), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 80}));
  }
  {
    using S = oncelog_fetch_request;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, offset), offsetof(S, bytes_max),
                 offsetof(S, isolation), offsetof(S, flags), offsetof(S, end_offset), sizeof(S)}),
        (Numbers{0, 8, 16, 24, 28, 32, 40}));
  }
  {
    using S = oncelog_fetch_result;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, batch_count),
                       offsetof(S, aborted_count), offsetof(S, next_offset), offsetof(S, log_start),
                       offsetof(S, last_stable), offsetof(S, high_watermark), offsetof(S, log_end),
                       offsetof(S, bytes_needed), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 64, 72}));
  }
  {
    using S = oncelog_identity;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, producer_id),
                       offsetof(S, producer_epoch), offsetof(S, transaction_version), sizeof(S)}),
              (Numbers{0, 8, 16, 20, 24}));
  }
  {
    using S = oncelog_finding;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, file), offsetof(S, message),
                 offsetof(S, position), offsetof(S, offset), offsetof(S, severity), sizeof(S)}),
        (Numbers{0, 8, 16, 24, 32, 40, 48}));
  }
  {
    using S = oncelog_verify_result;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, errors), offsetof(S, notes),
                 offsetof(S, segments), offsetof(S, batches), offsetof(S, records),
                 offsetof(S, bytes), offsetof(S, log_start), offsetof(S, log_end), sizeof(S)}),
        (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 64, 72}));
  }
}

TEST(CAbi, TheStructsOfProduceAndFetchKeepTheirLayout) {
  {
    using S = oncelog_produce_options;
    EXPECT_EQ((Numbers{offsetof(S, transactional_id), offsetof(S, api_version), offsetof(S, flags),
                       sizeof(S)}),
              (Numbers{8, 16, 20, 24}));
  }
  {
    using S = oncelog_wait_position;
    EXPECT_EQ((Numbers{offsetof(S, log), offsetof(S, offset), offsetof(S, flags), sizeof(S)}),
              (Numbers{8, 16, 24, 32}));
  }
  {
    using S = oncelog_wait_request;
    EXPECT_EQ((Numbers{offsetof(S, positions), offsetof(S, position_count), offsetof(S, isolation),
                       offsetof(S, timeout_ms), sizeof(S)}),
              (Numbers{8, 16, 24, 32, 40}));
  }
}

TEST(CAbi, StructsOfTheSecondVersionNodeKeepTheirLayout) {
  {
    using S = oncelog_transaction;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, transactional_id), offsetof(S, producer_id),
                 offsetof(S, producer_epoch), offsetof(S, state), offsetof(S, timeout_ms),
                 offsetof(S, start_ms), offsetof(S, last_update_ms), offsetof(S, partitions),
                 offsetof(S, partition_count), offsetof(S, prepared), sizeof(S)}),
        (Numbers{0, 8, 16, 24, 28, 32, 40, 48, 56, 64, 72, 80}));
  }
  {
    using S = oncelog_compaction_result;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, cleaned_from), offsetof(S, cleaned_to),
                 offsetof(S, cleanable_to), offsetof(S, segments_read),
                 offsetof(S, segments_written), offsetof(S, bytes_read), offsetof(S, bytes_written),
                 offsetof(S, records_read), offsetof(S, records_written),
                 offsetof(S, records_without_key), offsetof(S, skipped), sizeof(S)}),
        (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 64, 72, 80, 88, 96}));
  }
  {
    using S = oncelog_scrub_options;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, from), offsetof(S, on_read), sizeof(S)}),
        (Numbers{0, 8, 16, 24}));
  }
  {
    using S = oncelog_scrub_result;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, errors), offsetof(S, repaired),
                       offsetof(S, segments), offsetof(S, batches), offsetof(S, bytes),
                       offsetof(S, next_offset), offsetof(S, finished), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 64}));
  }
  {
    using S = oncelog_partition_repair;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, path), offsetof(S, actions),
                       offsetof(S, action_count), offsetof(S, errors), offsetof(S, error_count),
                       offsetof(S, applied), offsetof(S, needs_truncation),
                       offsetof(S, truncated_to), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 52, 56, 64}));
  }
  {
    using S = oncelog_partition_copy;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, path), offsetof(S, log_start),
                       offsetof(S, log_end), offsetof(S, segments), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40}));
  }
  {
    using S = oncelog_group_offset;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, name), offsetof(S, offset),
                       offsetof(S, flags), offsetof(S, leader_epoch), offsetof(S, metadata),
                       offsetof(S, commit_ms), offsetof(S, expire_ms), sizeof(S)}),
              (Numbers{0, 8, 24, 32, 36, 40, 56, 64, 72}));
  }
  {
    using S = oncelog_offset_commit;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, group), offsetof(S, offsets),
                       offsetof(S, offset_count), offsetof(S, identity), offsetof(S, guard),
                       offsetof(S, flags), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 56}));
  }
  {
    using S = oncelog_group_member;
    EXPECT_EQ((Numbers{offsetof(S, id), offsetof(S, instance_id), offsetof(S, client_id),
                       offsetof(S, client_host), offsetof(S, rebalance_timeout_ms),
                       offsetof(S, session_timeout_ms), offsetof(S, subscription),
                       offsetof(S, assignment), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 36, 40, 56, 72}));
  }
  {
    using S = oncelog_group;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, id), offsetof(S, protocol_type),
                       offsetof(S, protocol), offsetof(S, leader), offsetof(S, generation),
                       offsetof(S, state_ms), offsetof(S, members), offsetof(S, member_count),
                       sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 64, 72}));
  }
  {
    using S = oncelog_state_summary;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, producer_count),
                       offsetof(S, open_transaction_count), offsetof(S, aborted_transaction_count),
                       offsetof(S, leader_epoch_count), offsetof(S, segment_count),
                       offsetof(S, log_start), offsetof(S, last_stable),
                       offsetof(S, high_watermark), offsetof(S, durable_end), offsetof(S, log_end),
                       offsetof(S, first_unstable_offset), offsetof(S, recovery_point), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 64, 72, 80, 88, 96, 104}));
  }
  {
    using S = oncelog_producer_state;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, producer_id),
                       offsetof(S, producer_epoch), offsetof(S, coordinator_epoch),
                       offsetof(S, last_timestamp_ms), offsetof(S, transaction_first_offset),
                       offsetof(S, last_sequence), offsetof(S, last_offset), sizeof(S)}),
              (Numbers{0, 8, 16, 20, 24, 32, 40, 48, 56}));
  }
  {
    using S = oncelog_transaction_range;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, producer_id),
                       offsetof(S, first_offset), offsetof(S, last_offset), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32}));
  }
  {
    using S = oncelog_segment;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, base_offset), offsetof(S, bytes),
                       offsetof(S, max_timestamp_ms), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32}));
  }
  {
    using S = oncelog_recovery_result;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, clean), offsetof(S, tail),
                       offsetof(S, truncated_bytes), offsetof(S, kept_bytes),
                       offsetof(S, corrupt_ranges), offsetof(S, gaps), offsetof(S, bytes_scanned),
                       offsetof(S, durable_floor), sizeof(S)}),
              (Numbers{0, 8, 12, 16, 24, 32, 40, 48, 56, 64}));
  }
  {
    using S = oncelog_new_log;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, name), offsetof(S, config),
                       offsetof(S, topic_id), sizeof(S)}),
              (Numbers{0, 8, 24, 32, 40}));
  }
  {
    using S = oncelog_log_summary;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, name), offsetof(S, directory),
                 offsetof(S, open), offsetof(S, failed), offsetof(S, directory_id), sizeof(S)}),
        (Numbers{0, 8, 24, 32, 36, 40, 48}));
  }
  {
    using S = oncelog_data_dir;
    EXPECT_EQ(
        (Numbers{offsetof(S, struct_size), offsetof(S, path), offsetof(S, state),
                 offsetof(S, free_bytes), offsetof(S, reserve_bytes), offsetof(S, id), sizeof(S)}),
        (Numbers{0, 8, 16, 24, 32, 40, 48}));
  }
  {
    using S = oncelog_store_ids;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, cluster_id), offsetof(S, node_id),
                       offsetof(S, previous_broker_epoch), offsetof(S, directory_ids),
                       offsetof(S, directory_count), offsetof(S, failed_directory_ids),
                       offsetof(S, failed_directory_count), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48, 56, 64}));
  }
  {
    using S = oncelog_partition;
    EXPECT_EQ((Numbers{offsetof(S, topic), offsetof(S, partition), sizeof(S)}),
              (Numbers{0, 8, 16}));
  }
}

void expect_consecutive(int first, const std::vector<int>& constants) {
  for (const int constant : constants) {
    EXPECT_EQ(constant, first++);
  }
}

TEST(CAbi, TheClusterStructKeepsItsLayout) {
  using S = oncelog_cluster;
  EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, context), offsetof(S, write_marker),
                     offsetof(S, allocate_producer_ids), offsetof(S, partition_exists),
                     offsetof(S, timeout_ms), sizeof(S)}),
            (Numbers{0, 8, 16, 24, 32, 40, 48}));
}

TEST(CAbi, ConstantsKeepTheirValues) {
  expect_consecutive(-2, {ONCELOG_ERR_INTERNAL,
                          ONCELOG_ERR_NO_MEMORY,
                          ONCELOG_OK,
                          ONCELOG_ERR_IO,
                          ONCELOG_ERR_DISK_FULL,
                          ONCELOG_ERR_DAMAGED,
                          ONCELOG_ERR_CORRUPT_BATCH,
                          ONCELOG_ERR_INVALID_RECORD,
                          ONCELOG_ERR_INVALID_TIMESTAMP,
                          ONCELOG_ERR_MESSAGE_TOO_LARGE,
                          ONCELOG_ERR_RECORD_LIST_TOO_LARGE,
                          ONCELOG_ERR_UNSUPPORTED_FORMAT,
                          ONCELOG_ERR_UNSUPPORTED_COMPRESSION,
                          ONCELOG_ERR_OUT_OF_ORDER_SEQUENCE,
                          ONCELOG_ERR_INVALID_PRODUCER_EPOCH,
                          ONCELOG_ERR_INVALID_TXN_STATE,
                          ONCELOG_ERR_COORDINATOR_FENCED,
                          ONCELOG_ERR_OFFSET_OUT_OF_RANGE,
                          ONCELOG_ERR_OFFSETS_OUT_OF_ORDER,
                          ONCELOG_ERR_OFFSET_GAP,
                          ONCELOG_ERR_FENCED_LEADER_EPOCH,
                          ONCELOG_ERR_UNKNOWN_LEADER_EPOCH,
                          ONCELOG_ERR_POLICY_VIOLATION,
                          ONCELOG_ERR_LOCKED,
                          ONCELOG_ERR_BUSY,
                          ONCELOG_ERR_NOT_OPEN,
                          ONCELOG_ERR_NOT_FOUND,
                          ONCELOG_ERR_ALREADY_EXISTS,
                          ONCELOG_ERR_INVALID_ARGUMENT,
                          ONCELOG_ERR_UNSUPPORTED,
                          ONCELOG_ERR_PRODUCER_FENCED,
                          ONCELOG_ERR_INVALID_PRODUCER_ID_MAPPING,
                          ONCELOG_ERR_CONCURRENT_TRANSACTIONS,
                          ONCELOG_ERR_TRANSACTION_ABORTABLE,
                          ONCELOG_ERR_INVALID_TRANSACTION_TIMEOUT,
                          ONCELOG_ERR_TRANSACTIONAL_ID_NOT_FOUND,
                          ONCELOG_ERR_COORDINATOR_LOADING,
                          ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE,
                          ONCELOG_ERR_NOT_COORDINATOR,
                          ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT,
                          ONCELOG_ERR_OFFSET_METADATA_TOO_LARGE,
                          ONCELOG_ERR_NOT_LEADER,
                          ONCELOG_ERR_REMOTE_UNAVAILABLE,
                          ONCELOG_ERR_REMOTE_CORRUPT,
                          ONCELOG_ERR_INVALID_TOPIC,
                          ONCELOG_ERR_NOT_ENOUGH_REPLICAS,
                          ONCELOG_ERR_OFFSET_CONFLICT,
                          ONCELOG_ERR_OUTCOME_UNKNOWN});
  expect_consecutive(0, {ONCELOG_CODEC_NONE, ONCELOG_CODEC_GZIP, ONCELOG_CODEC_SNAPPY,
                         ONCELOG_CODEC_LZ4, ONCELOG_CODEC_ZSTD});
  EXPECT_EQ(ONCELOG_BATCH_IDEMPOTENT, 1);
  EXPECT_EQ(ONCELOG_BATCH_TRANSACTIONAL, 2);
  EXPECT_EQ(ONCELOG_BATCH_CONTROL, 4);
  EXPECT_EQ(ONCELOG_BATCH_LOG_APPEND_TIME, 8);
  expect_consecutive(
      0, {ONCELOG_EVENT_RECOVERED, ONCELOG_EVENT_ROLLED, ONCELOG_EVENT_CUT, ONCELOG_EVENT_DAMAGED,
          ONCELOG_EVENT_DISK_FULL, ONCELOG_EVENT_FAILED, ONCELOG_EVENT_SPACE_RETURNED,
          ONCELOG_EVENT_DIRECTORY_FAILED, ONCELOG_EVENT_MOVED, ONCELOG_EVENT_SEGMENTS_DELETED,
          ONCELOG_EVENT_JOURNAL_FAILED, ONCELOG_EVENT_COMPACTED});
  expect_consecutive(0,
                     {ONCELOG_ORIGIN_CLIENT, ONCELOG_ORIGIN_COORDINATOR, ONCELOG_ORIGIN_REPLICA});
  expect_consecutive(1, {ONCELOG_APPEND_DURABLE, ONCELOG_APPEND_CHECK_LEADER_EPOCH});
  expect_consecutive(0, {ONCELOG_READ_UNCOMMITTED, ONCELOG_READ_COMMITTED, ONCELOG_READ_LOG_END,
                         ONCELOG_READ_ACKNOWLEDGED, ONCELOG_READ_UNSYNCED});
  expect_consecutive(1, {ONCELOG_FETCH_STRICT_SIZE, ONCELOG_FETCH_SKIP_CRC});
  expect_consecutive(1, {ONCELOG_ABORT, ONCELOG_COMMIT});
  expect_consecutive(0, {ONCELOG_GROUP_NONE, ONCELOG_GROUP_CLASSIC, ONCELOG_GROUP_CONSUMER,
                         ONCELOG_GROUP_SHARE, ONCELOG_GROUP_STREAMS});
  expect_consecutive(0, {ONCELOG_SEVERITY_NOTE, ONCELOG_SEVERITY_ERROR});
  expect_consecutive(-2, {ONCELOG_SEEK_EARLIEST, ONCELOG_SEEK_LATEST});
  expect_consecutive(0, {ONCELOG_TRANSACTION_EMPTY, ONCELOG_TRANSACTION_ONGOING,
                         ONCELOG_TRANSACTION_PREPARE_COMMIT, ONCELOG_TRANSACTION_PREPARE_ABORT,
                         ONCELOG_TRANSACTION_COMPLETE_COMMIT, ONCELOG_TRANSACTION_COMPLETE_ABORT,
                         ONCELOG_TRANSACTION_DEAD, ONCELOG_TRANSACTION_PREPARE_EPOCH_FENCE});
  EXPECT_EQ(ONCELOG_FETCH_VERDICTS, 4);
  expect_consecutive(0, {ONCELOG_VERDICT_NON_TRANSACTIONAL, ONCELOG_VERDICT_COMMITTED,
                         ONCELOG_VERDICT_ABORTED, ONCELOG_VERDICT_OPEN, ONCELOG_VERDICT_CONTROL});
  expect_consecutive(0, {ONCELOG_WAIT_READY, ONCELOG_WAIT_TIMED_OUT, ONCELOG_WAIT_CANCELLED});
  EXPECT_EQ(ONCELOG_COMPACT_ONLY_IF_DUE, 1);
  EXPECT_EQ(ONCELOG_COPY_HARD_LINKS, 1);
  expect_consecutive(1, {ONCELOG_OFFSET_HAS_LEADER_EPOCH, ONCELOG_OFFSET_PENDING});
  EXPECT_EQ(ONCELOG_COMMIT_ALLOW_NEGATIVE, 1);
  EXPECT_EQ(ONCELOG_LIST_STABLE, 1);
  expect_consecutive(
      0, {ONCELOG_TAIL_NONE, ONCELOG_TAIL_TORN, ONCELOG_TAIL_HOLED, ONCELOG_TAIL_DAMAGED});
  expect_consecutive(12, {ONCELOG_EVENT_WARNING, ONCELOG_EVENT_UPLOADED,
                          ONCELOG_EVENT_REMOTE_FAILED, ONCELOG_EVENT_REMOTE_DIVERGED});
  expect_consecutive(0, {ONCELOG_DATA_DIR_USABLE, ONCELOG_DATA_DIR_FULL, ONCELOG_DATA_DIR_FAILED});
  EXPECT_EQ(ONCELOG_METRICS_SUM_INTERNAL_TOPICS, 1);
}

TEST(CAbi, TheStructsAndFlagsOfRecordCallsKeepTheirLayout) {
  using R = oncelog_read_options;
  EXPECT_EQ((Numbers{offsetof(R, flags), offsetof(R, from), offsetof(R, end), offsetof(R, count),
                     offsetof(R, last), sizeof(R)}),
            (Numbers{8, 16, 24, 32, 40, 48}));
  using A = oncelog_atomic_append;
  EXPECT_EQ((Numbers{offsetof(A, log), offsetof(A, records), offsetof(A, record_count),
                     offsetof(A, flags), offsetof(A, expected_offset), sizeof(A)}),
            (Numbers{8, 16, 24, 32, 40, 48}));
  using S = oncelog_atomic_result;
  EXPECT_EQ((Numbers{offsetof(S, first_offset), offsetof(S, end_offset), sizeof(S)}),
            (Numbers{0, 8, 16}));
  EXPECT_EQ(
      (Numbers{ONCELOG_SELECT_FROM, ONCELOG_SELECT_END, ONCELOG_SELECT_COUNT, ONCELOG_SELECT_LAST}),
      (Numbers{1, 2, 4, 8}));
  EXPECT_EQ(ONCELOG_APPEND_CHECK_OFFSET, 8);
  EXPECT_EQ(ONCELOG_FETCH_END_OFFSET, 32);
}

TEST_F(CApi, AnInputFromAnOlderHeaderIsNotReadPastItsSize) {
  const oncelog_append_options options{.struct_size = 32, .expected_offset = 7};
  const oncelog_fetch_request request{.struct_size = 32, .end_offset = 7};

  ONCELOG_EXPECT_OK(oncelog_log_append(log_, batch_of({"a"}), &options, nullptr));
  ONCELOG_EXPECT_OK(oncelog_log_fetch(log_, &request, page_, nullptr));

  EXPECT_EQ(page_values(), Values{"a"});
}

TEST_F(CApi, AnInputFromANewerHeaderWorksUnlessItSetsANewField) {
  struct {
    oncelog_append_options known;
    std::int64_t added;
  } options{};
  options.known.struct_size = sizeof(options);
  ONCELOG_EXPECT_OK(oncelog_log_append(log_, batch_of({"a"}), &options.known, nullptr));

  options.added = 1;

  EXPECT_EQ(code_of(oncelog_log_append(log_, batch_of({"b"}), &options.known, nullptr)),
            ONCELOG_ERR_UNSUPPORTED);
  EXPECT_EQ(read(), Values{"a"});
}

TEST_F(CApi, AnOutputFromANewerHeaderHasItsNewFieldsZeroed) {
  struct {
    oncelog_append_result known;
    std::int64_t added;
    std::int64_t outside;
  } result{{sizeof(oncelog_append_result) + 8}, 7, 7};

  ONCELOG_EXPECT_OK(oncelog_log_append(log_, batch_of({"a", "b"}), nullptr, &result.known));

  EXPECT_EQ(result.known.struct_size, sizeof(oncelog_append_result) + 8);
  EXPECT_EQ(result.known.last_offset, 1);
  EXPECT_EQ(result.added, 0);
  EXPECT_EQ(result.outside, 7);
}

TEST(CAbi, KeepsTheLayoutOfBackendOptions) {
  using T = oncelog_topic;
  EXPECT_EQ((Numbers{offsetof(T, name), offsetof(T, partitions), offsetof(T, config), sizeof(T)}),
            (Numbers{8, 16, 24, 32}));
  using S = oncelog_backend_options;
  EXPECT_EQ((Numbers{offsetof(S, topics), offsetof(S, topic_count), offsetof(S, offsets_config),
                     offsetof(S, coordinator_config), offsetof(S, listener), offsetof(S, context),
                     offsetof(S, queue), sizeof(S)}),
            (Numbers{8, 16, 24, 32, 40, 48, 56, 64}));
}

TEST(CAbi, KeepsTheLayoutOfConsumerGroups) {
  using R = oncelog_group_record;
  EXPECT_EQ((Numbers{offsetof(R, type), offsetof(R, name), offsetof(R, value), sizeof(R)}),
            (Numbers{0, 8, 16, 32}));
  using S = oncelog_consumer_group;
  EXPECT_EQ((Numbers{offsetof(S, id), offsetof(S, records), offsetof(S, record_count),
                     offsetof(S, flags), sizeof(S)}),
            (Numbers{8, 16, 24, 32, 40}));
}

}  // namespace
}  // namespace oncelog::test::c
