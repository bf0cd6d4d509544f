// The binary interface of liboncelog_c.so.1. These values never change; new ones are appended.
#include <cstddef>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

using Numbers = std::vector<std::size_t>;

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
                       offsetof(S, guard), sizeof(S)}),
              (Numbers{0, 8, 12, 16, 20, 24, 32}));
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
                       sizeof(S)}),
              (Numbers{0, 8, 16, 24, 32, 40, 48}));
  }
  {
    using S = oncelog_fetch_request;
    EXPECT_EQ((Numbers{offsetof(S, struct_size), offsetof(S, offset), offsetof(S, bytes_max),
                       offsetof(S, isolation), offsetof(S, flags), sizeof(S)}),
              (Numbers{0, 8, 16, 24, 28, 32}));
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

void expect_consecutive(int first, const std::vector<int>& constants) {
  for (const int constant : constants) {
    EXPECT_EQ(constant, first++);
  }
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
                          ONCELOG_ERR_OFFSET_METADATA_TOO_LARGE});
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
  expect_consecutive(0, {ONCELOG_READ_UNCOMMITTED, ONCELOG_READ_COMMITTED, ONCELOG_READ_LOG_END});
  expect_consecutive(1, {ONCELOG_FETCH_STRICT_SIZE, ONCELOG_FETCH_SKIP_CRC});
  expect_consecutive(1, {ONCELOG_ABORT, ONCELOG_COMMIT});
  expect_consecutive(0, {ONCELOG_SEVERITY_NOTE, ONCELOG_SEVERITY_ERROR});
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

}  // namespace
}  // namespace oncelog::test::c
