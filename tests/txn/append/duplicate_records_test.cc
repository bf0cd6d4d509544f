// Whether a batch with the sequences of an earlier one is acknowledged or refused: by its records,
// or by its sequences if the original is gone. duplicate_timing_test.cc has concurrent operations.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"
#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

class DuplicateRecords : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  static constexpr Codec kCodecs[] = {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4,
                                      Codec::kZstd};

  DuplicateRecords() {
    machine_.options().commit = GetParam();
    machine_.options().journal_bytes_max = 256 << 10;
    machine_.options().reserve_bytes = 0;
  }

  /// Kills the running process, if any, and opens the log in a new one.
  void start() {
    log_.reset();
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, options_).value();
    machine_.run_until_idle();
  }
  void close_and_start() {
    ASSERT_OK(machine_.store().close());
    start();
  }
  void seal() {
    ASSERT_OK(log_->roll());
    ASSERT_OK(log_->flush());
    machine_.run_until_idle();
  }
  /// Flips the lowest bit of a byte of the first segment.
  void corrupt(std::size_t position) {
    const std::string path = log_->directory() + '/' + file_name(FileKind::kLog, 0);
    std::vector<std::byte> bytes = machine_.disk().read_file(path).value();
    bytes.at(position) ^= std::byte{1};
    ASSERT_OK(machine_.disk().write_file(path, bytes));
  }
  SimClock& clock() { return machine_.io().clock(); }

  /// Batch `number` of producer 7. It has the keys "a<number>" and "b<number>", and `spec.value` is
  /// the second value.
  static Buffer batch(int number, BatchSpec spec = {}) {
    spec.producer_id = 7;
    spec.epoch = std::max<ProducerEpoch>(spec.epoch, 0);
    spec.sequence = 2 * number;
    const std::string suffix = std::to_string(number);
    return make_keyed({{"a" + suffix, "v"}, {"b" + suffix, spec.value}}, spec);
  }
  /// The same sequences with another last value.
  static Buffer other_batch(int number) { return batch(number, {.value = "w"}); }

  ::testing::AssertionResult is_duplicate_of(Offset first, Buffer bytes) {
    const Offset end = log_->offsets().log_end;
    const Result<AppendResult> result = log_->append(std::move(bytes));
    if (!result.ok()) return is_ok(result);
    if (result->duplicate && result->first_offset == first && result->last_offset == first + 1 &&
        log_->offsets().log_end == end)
      return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure()
           << (result->duplicate ? "a duplicate of " : "stored at ") << result->first_offset;
  }
  ::testing::AssertionResult needs_new_epoch(Buffer bytes) {
    const Offset end = log_->offsets().log_end;
    const Result<AppendResult> result = log_->append(std::move(bytes));
    EXPECT_EQ(log_->offsets().log_end, end);
    if (!result.ok() && !result.error().message.contains("take a new epoch"))
      return ::testing::AssertionFailure() << to_string(result.error());
    return fails_with(ErrorCode::kOutOfOrderSequence, result);
  }
  /// For batch 0, at offset 0.
  void expect_records_decide() {
    EXPECT_TRUE(needs_new_epoch(other_batch(0)));
    EXPECT_TRUE(is_duplicate_of(0, batch(0)));
  }
  /// Likewise. Once the producer is due to expire, nothing identifies a retry.
  void expect_sequences_decide_until_expiry() {
    EXPECT_TRUE(is_duplicate_of(0, batch(0)));
    EXPECT_TRUE(is_duplicate_of(0, other_batch(0)));
    clock().advance_ms(options_.producer_expiration_ms);
    EXPECT_TRUE(needs_new_epoch(batch(0)));
    EXPECT_TRUE(needs_new_epoch(other_batch(0)));
  }

  SimMachine machine_;
  LogOptions options_;
  std::shared_ptr<Log> log_;
};

TEST_P(DuplicateRecords, DecideForEachOfTheLastFiveBatchesAlsoAfterARestart) {
  start();
  for (int number = 0; number < 6; ++number) {
    must_append(*log_, batch(number));
    if (number == 2) seal();
  }
  const auto check = [this](const char* when) {
    for (int number = 1; number < 6; ++number) {
      SCOPED_TRACE(std::string(when) + ", batch " + std::to_string(number));
      EXPECT_TRUE(needs_new_epoch(other_batch(number)));
      EXPECT_TRUE(is_duplicate_of(Offset{2} * number, batch(number)));
    }
    EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, log_->append(batch(0)));
  };

  check("while open");
  start();
  check("after a kill");
  machine_.lose_power();
  start();
  check("after a power loss");
  close_and_start();
  check("after a close");
}

TEST_P(DuplicateRecords, DifferByAKeyOrAHeader) {
  start();
  must_append(*log_, batch(0));
  const auto ending_with = [](const RecordInput& last) {
    RecordBatchBuilder builder({.producer = {7, 0}, .base_sequence = 0});
    builder.add({kNow, "a0", "v"});
    builder.add(last);
    return std::move(builder).finish();
  };

  EXPECT_TRUE(is_duplicate_of(0, ending_with({kNow, "b0", "v"})));
  EXPECT_TRUE(needs_new_epoch(ending_with({kNow, "c0", "v"})));
  EXPECT_TRUE(needs_new_epoch(ending_with({kNow, "b0", "v", {{"header"}}})));
}

TEST_P(DuplicateRecords, ThatWereRefusedAreStoredWithANewEpoch) {
  start();
  must_append(*log_, batch(0));
  ASSERT_TRUE(needs_new_epoch(other_batch(0)));

  EXPECT_EQ(must_append(*log_, batch(0, {.epoch = 1, .value = "w"})), 2);
  EXPECT_EQ(contents_of(*log_).at(3).value, "w");
}

TEST_P(DuplicateRecords, MatchWithOtherTimestampsAndCodecs) {
  start();
  int number = 0;
  for (const Codec stored : kCodecs) {
    const Offset first = must_append(*log_, batch(number, {.codec = stored}));
    for (const Codec sent : kCodecs) {
      SCOPED_TRACE(::testing::Message() << number << ' ' << static_cast<int>(sent));
      EXPECT_TRUE(is_duplicate_of(first, batch(number, {.timestamp = kNow + 500, .codec = sent})));
      EXPECT_TRUE(needs_new_epoch(batch(number, {.value = "w", .codec = sent})));
    }
    ++number;
  }
}

TEST_P(DuplicateRecords, MatchARecompressedOriginalAlsoAfterAChangeOfCodec) {
  options_.compression = Codec::kZstd;
  start();
  must_append(*log_, batch(0));
  ASSERT_EQ(headers_of(*log_).at(0).codec_bits(), static_cast<int>(Codec::kZstd));

  for (const char* const codec : {"zstd", "gzip", "uncompressed", "producer"}) {
    SCOPED_TRACE(codec);
    ASSERT_OK(log_->configure({{"compression.type", codec}}));
    expect_records_decide();
    EXPECT_TRUE(is_duplicate_of(0, batch(0, {.codec = Codec::kLz4})));
  }
}

TEST_P(DuplicateRecords, MatchWithLogAppendTimeAndGetTheOriginalTime) {
  options_.timestamp_type = TimestampType::kLogAppendTime;
  start();
  const TimestampMs time = log_->append(batch(0)).value().log_append_time;
  ASSERT_GT(time, kNow);
  clock().advance_ms(5000);

  expect_records_decide();
  EXPECT_EQ(log_->append(batch(0)).value().log_append_time, time);
}

TEST_P(DuplicateRecords, AreComparedAboveTheHighWatermark) {
  options_.visibility = Visibility::kEmbedder;
  start();
  must_append(*log_, batch(0));

  expect_records_decide();
  EXPECT_EQ(log_->offsets().high_watermark, 0);
}

TEST_P(DuplicateRecords, AreComparedInATailThatIsOnlyInTheJournal) {
  start();
  put(*log_, "k", "v");  // the journal's file is created meanwhile
  machine_.run_until_idle();
  const Offset first = must_append(*log_, batch(0));

  EXPECT_TRUE(needs_new_epoch(other_batch(0)));
  EXPECT_TRUE(is_duplicate_of(first, batch(0)));
  EXPECT_EQ(log_->file_end() <= first, GetParam() == CommitStrategy::kSharedJournal);
}

TEST_P(DuplicateRecords, AreComparedIfTheLogStartsInsideTheOriginal) {
  start();
  must_append(*log_, batch(0));
  ASSERT_EQ(log_->delete_records(1).value(), 1);

  expect_records_decide();
  EXPECT_TRUE(needs_new_epoch(
      make_keyed({{"a0", "w"}, {"b0", "v"}}, {.producer_id = 7, .epoch = 0, .sequence = 0})));
}

TEST_P(DuplicateRecords, AreComparedIfCompactionHasKeptThemAll) {
  options_.cleanup_compact = true;
  start();
  must_append(*log_, batch(0));
  put(*log_, "x", "old");
  put(*log_, "x", "new");
  seal();
  must_compact(*log_);
  ASSERT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 1, 3}));

  expect_records_decide();
}

TEST_P(DuplicateRecords, AreComparedForAProducerThatIsDueToExpire) {
  start();
  must_append(*log_, batch(0));
  clock().advance_ms(options_.producer_expiration_ms);

  expect_records_decide();
  EXPECT_EQ(log_->expire_producers().value(), 1U);
}

TEST_P(DuplicateRecords, AreGoneAfterDeleteRecords) {
  start();
  must_append(*log_, batch(0));
  ASSERT_OK(log_->delete_records(2));

  expect_sequences_decide_until_expiry();
}

TEST_P(DuplicateRecords, AreGoneIfTheOriginalIsCorrupt) {
  start();
  must_append(*log_, batch(0));
  must_append(*log_, batch(1));
  seal();
  corrupt(batch(0).size() - 2);  // "v" becomes "w", as in `other_batch`

  EXPECT_TRUE(needs_new_epoch(other_batch(1)));
  expect_sequences_decide_until_expiry();
}

TEST_P(DuplicateRecords, AreGoneIfCompactionHasRemovedSome) {
  options_.cleanup_compact = true;
  start();
  must_append(*log_, batch(0));
  put(*log_, "a0", "new");
  seal();
  must_compact(*log_);
  ASSERT_EQ(offsets_of(contents_of(*log_)), (Offsets{1, 2}));

  expect_sequences_decide_until_expiry();
}

TEST_P(DuplicateRecords, AreGoneIfCompactionHasLeftAnEmptyBatch) {
  options_.cleanup_compact = true;
  start();
  must_append(*log_, batch(0));
  put(*log_, "a0", "new");
  put(*log_, "b0", "new");
  seal();
  must_compact(*log_);
  ASSERT_EQ(headers_of(*log_).at(0).record_count, 0);

  expect_sequences_decide_until_expiry();
}

TEST_P(DuplicateRecords, AreGoneIfCompactionHasRemovedTheBatch) {
  options_.cleanup_compact = true;
  start();
  must_append(*log_, batch(0));
  must_append(*log_, make_keyed({{"a0", "new"}, {"b0", "new"}},
                                {.producer_id = 7, .epoch = 0, .sequence = 2}));
  seal();
  must_compact(*log_);
  ASSERT_EQ(headers_of(*log_).at(0).base_offset, 2);

  expect_sequences_decide_until_expiry();
}

// No CRC covers the base offset, and a fetch does not notice a batch that moves within a gap.
TEST_P(DuplicateRecords, AreNotComparedWithAnotherBatchThatCorruptionHasMovedToTheirOffset) {
  options_.cleanup_compact = true;
  start();
  const BatchSpec first{.producer_id = 7, .epoch = 0, .sequence = 0};
  put(*log_, "other", "v");
  must_append(*log_, make_keyed({{"k", "old"}}, first));
  must_append(*log_, make_keyed({{"k", "new"}}, {.producer_id = 7, .epoch = 0, .sequence = 1}));
  seal();
  must_compact(*log_);
  ASSERT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 2}));
  corrupt(sizeof(Offset) - 1);

  const Result<AppendResult> retried = log_->append(make_keyed({{"k", "old"}}, first));

  ASSERT_OK(retried);
  EXPECT_TRUE(retried->duplicate);
}

TEST_P(DuplicateRecords, ThatAreGonePassUntilTheLastAppendHasExpired) {
  start();
  const TimestampMs appended = clock().wall_ms();
  must_append(*log_, batch(0, {.timestamp = kNow - 2 * options_.producer_expiration_ms}));
  ASSERT_OK(log_->delete_records(2));
  clock().set_wall_ms(appended + options_.producer_expiration_ms - 1);

  EXPECT_TRUE(is_duplicate_of(0, batch(0)));
}

TEST_P(DuplicateRecords, ThatAreGonePassWhileATransactionIsOpen) {
  start();
  must_append(*log_, batch(0, {.transactional = true}));
  ASSERT_OK(log_->delete_records(2));
  clock().advance_ms(2 * options_.producer_expiration_ms);

  EXPECT_TRUE(is_duplicate_of(0, batch(0, {.transactional = true})));
}

TEST_P(DuplicateRecords, OfAnExpiredUseOfTheIdStayForgottenIfTheNextUseIsDiscarded) {
  start();
  must_append(*log_, batch(0));
  must_append(*log_, make_batch({}));
  ASSERT_OK(log_->delete_records(2));
  clock().advance_ms(options_.producer_expiration_ms);
  ASSERT_EQ(log_->expire_producers().value(), 1U);

  // With more than five batches, the log no longer has the first in its cache.
  for (const int batches : {1, 8, 1}) {
    for (int number = 0; number < batches; ++number)
      ASSERT_EQ(log_->append(other_batch(number)).value().first_offset, 3 + 2 * number);
    ASSERT_OK(log_->truncate(3));
  }
}

TEST_P(DuplicateRecords, OfAnExpiredAndPartlyDeletedUseOfTheIdStayForgotten) {
  start();
  for (int number = 0; number < 3; ++number)
    must_append(*log_, batch(number));
  must_append(*log_, make_batch({}));
  ASSERT_OK(log_->delete_records(4));
  clock().advance_ms(options_.producer_expiration_ms);
  ASSERT_EQ(log_->expire_producers().value(), 1U);

  for (const int batches : {8, 50, 1}) {
    for (int number = 0; number < batches; ++number)
      ASSERT_EQ(log_->append(other_batch(number)).value().first_offset, 7 + 2 * number);
    ASSERT_OK(log_->truncate(7));
  }
}

TEST_P(DuplicateRecords, OfAnActiveProducerWithOldTimestampsAreKnownAfterItsLaterOnesAreDiscarded) {
  start();
  const BatchSpec old{.epoch = 3, .timestamp = clock().wall_ms()};
  clock().advance_ms(2 * options_.producer_expiration_ms);
  for (int number = 0; number < 10; ++number)
    must_append(*log_, batch(number, old));
  ASSERT_OK(log_->delete_records(20));
  for (int number = 10; number < 18; ++number)
    must_append(*log_, batch(number, old));

  ASSERT_OK(log_->truncate(20));

  EXPECT_TRUE(is_duplicate_of(18, batch(9, old)));
  EXPECT_ERROR(ErrorCode::kInvalidProducerEpoch, log_->append(batch(0, {.epoch = 2})));
  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, log_->append(batch(11, old)));
  EXPECT_EQ(log_->append(batch(10, old)).value().first_offset, 20);
}

TEST_P(DuplicateRecords, AreNotGoneIfTheyExceedALoweredDecodingLimit) {
  const std::int64_t usual_limit = std::exchange(options_.decompressed_bytes_max, 256 << 20);
  start();
  const std::string value(static_cast<std::size_t>(usual_limit), 'v');
  must_append(*log_, batch(0, {.value = value, .codec = Codec::kZstd}));
  options_.decompressed_bytes_max = usual_limit;
  close_and_start();

  EXPECT_ERROR(ErrorCode::kBusy, log_->append(other_batch(0)));
}

TEST_P(DuplicateRecords, ThatCannotBeReadAreBusyUntilTheNextRetry) {
  start();
  must_append(*log_, batch(0));
  seal();
  must_append(*log_, batch(1));
  for (const FaultRule& rule :
       {FaultRule{.on = FaultPoint::kRead, .file = "*.log", .times = -1, .sys_errno = EIO},
        FaultRule{.on = FaultPoint::kRead, .file = "*.log", .times = -1, .sys_errno = ENOMEM},
        FaultRule{.on = FaultPoint::kOpen, .file = "*.log", .times = -1, .sys_errno = EMFILE}}) {
    SCOPED_TRACE(rule.sys_errno);
    close_and_start();
    ASSERT_OK(machine_.faults().add(rule));

    EXPECT_ERROR(ErrorCode::kBusy, log_->append(batch(0)));
    EXPECT_ERROR(ErrorCode::kBusy, log_->append(other_batch(0)));

    machine_.faults().clear();
    expect_records_decide();
  }
}

TEST_P(DuplicateRecords, AreNotReadIfDuplicateSearchHasTheirHash) {
  options_.duplicate_search = true;
  start();
  for (int number = 0; number < 6; ++number)
    must_append(*log_, batch(number));
  close_and_start();
  const std::uint64_t operations = machine_.io().operation_count();

  EXPECT_TRUE(is_duplicate_of(0, batch(0)));
  EXPECT_TRUE(is_duplicate_of(10, batch(5)));
  EXPECT_EQ(machine_.io().operation_count(), operations);

  // The hash covers the timestamps, so this retry needs the comparison.
  EXPECT_TRUE(is_duplicate_of(10, batch(5, {.timestamp = kNow + 1})));
  EXPECT_GT(machine_.io().operation_count(), operations);
  EXPECT_TRUE(needs_new_epoch(other_batch(5)));
}

INSTANTIATE_TEST_SUITE_P(, DuplicateRecords,
                         ::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                         [](const ::testing::TestParamInfo<CommitStrategy>& row) {
                           return row.param == CommitStrategy::kPerLog ? "PerLog" : "Journal";
                         });

}  // namespace
}  // namespace oncelog::testing
