// AppendOptions::expected_offset on each path of an append, and the error for plain bytes.
#include <cerrno>
#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/client/record_logs_fixture.h"
#include "txn/log/append_together.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

class ExpectedOffset : public RecordLogs {
 protected:
  static Buffer batch(const std::string& value, const RecordBatchOptions& options = {}) {
    RecordBatchBuilder builder(options);
    builder.add({.timestamp_ms = 1, .value = value});
    return std::move(builder).finish();
  }
  static void expect_conflict(const Result<AppendResult>& result, Offset end) {
    ASSERT_FALSE(result.ok());
    EXPECT_EQ(result.error().code, ErrorCode::kOffsetConflict) << to_string(result.error());
    EXPECT_EQ(result.error().offset, end);
  }
  void submit(Buffer bytes, const AppendOptions& options) {
    ++submitted_;
    a_->append(std::move(bytes), options,
               [this](Result<AppendResult> result) { results_.push_back(std::move(result)); });
  }
  void await_results() {
    poll_until([this] { return results_.size() == submitted_; });
  }

  std::size_t submitted_ = 0;
  std::vector<Result<AppendResult>> results_;  // in the order of the callbacks
};

TEST_P(ExpectedOffset, StoresOnlyTheAppendThatMatchesTheEnd) {
  ASSERT_OK(a_->append(batch("0"), {.expected_offset = 0}));

  for (const Offset wrong : {-1, 0, 2})
    expect_conflict(a_->append(batch("x"), {.expected_offset = wrong}), 1);

  EXPECT_EQ(a_->append(batch("x"), {.expected_offset = 0}).error().path, a_->directory());
  EXPECT_EQ(a_->append(batch("1"), {.expected_offset = 1}).value().first_offset, 1);
  EXPECT_EQ(values_of(*a_), (Texts{"0", "1"}));
}

TEST_P(ExpectedOffset, CountsPendingAppendsAndReportsAConflictAfterThem) {
  for (const Durability durability : {Durability::kDurable, Durability::kWritten}) {
    LogOptions options = a_->options();
    options.durability = durability;
    ASSERT_OK(a_->set_options(options));
    const Offset end = a_->offsets().log_end;
    const std::size_t first = results_.size();

    submit(batch("0"), {.expected_offset = end});
    submit(batch("1"), {.durability = Durability::kDurable, .expected_offset = end + 1});
    submit(batch("x"), {.expected_offset = end});
    await_results();

    ASSERT_OK(results_[first]);
    ASSERT_OK(results_[first + 1]);
    expect_conflict(results_[first + 2], end + 2);
  }
}

TEST_P(ExpectedOffset, DoesNotSyncAWrittenLogForAConflict) {
  LogOptions options = a_->options();
  options.durability = Durability::kWritten;
  ASSERT_OK(a_->set_options(options));

  submit(batch("0"), {});
  submit(batch("x"), {.expected_offset = 0});
  await_results();

  expect_conflict(results_[1], 1);
  EXPECT_EQ(a_->offsets().durable_end, 0);
}

TEST_P(ExpectedOffset, NeverReportsAnEndThatAFailedWriteTakesBack) {
  ASSERT_OK(a_->append(batch("0")));
  ASSERT_OK(a_->flush());
  ASSERT_OK(machine_.faults().add({.file = "oncelog.journal", .times = -1, .sys_errno = ENOSPC}));
  ASSERT_OK(machine_.faults().add({.file = "*.log", .sys_errno = ENOSPC}));

  submit(batch("lost"), {});
  submit(batch("x"), {.expected_offset = 0});
  submit(batch("x"), {.expected_offset = 1});
  await_results();

  EXPECT_ERROR(ErrorCode::kDiskFull, results_[0]);
  expect_conflict(results_[1], 1);
  EXPECT_ERROR(ErrorCode::kBusy, results_[2]);
}

TEST_P(ExpectedOffset, ReportsTheFailureOfTheLogInsteadOfAConflict) {
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .times = -1}));

  submit(batch("lost"), {});
  submit(batch("x"), {.expected_offset = 0});
  await_results();

  EXPECT_ERROR(ErrorCode::kIo, results_[1]);
}

TEST_P(ExpectedOffset, AcknowledgesADuplicateWhateverTheEnd) {
  const RecordBatchOptions idempotent{.producer = {7, 0}, .base_sequence = 0};
  ASSERT_OK(a_->append(batch("0", idempotent), {.expected_offset = 0}));
  ASSERT_OK(a_->append(batch("1")));

  const Result<AppendResult> retried = a_->append(batch("0", idempotent), {.expected_offset = 0});

  ASSERT_OK(retried);
  EXPECT_TRUE(retried->duplicate);
  EXPECT_EQ(retried->first_offset, 0);
  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence,
               a_->append(batch("other", idempotent), {.expected_offset = 2}));
}

TEST_P(ExpectedOffset, LeavesTheSequenceOfAConflictUnused) {
  ASSERT_OK(a_->append(batch("0", {.producer = {7, 0}, .base_sequence = 0})));
  const RecordBatchOptions next{.producer = {7, 0}, .base_sequence = 1};

  expect_conflict(a_->append(batch("x", next), {.expected_offset = 0}), 1);

  EXPECT_FALSE(a_->append(batch("1", next), {.expected_offset = 1}).value().duplicate);
}

TEST_P(ExpectedOffset, IsBusyDuringATransactionAndThenCountsItsRecordsAndMarker) {
  const auto producer = Producer::open(backend_, {.transactional_id = "p"}).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send({"a", 0}, {.value = "aborted"}));
  ASSERT_OK(producer->flush());

  for (const Offset expected : {0, 1})
    EXPECT_ERROR(ErrorCode::kBusy, a_->append(batch("x"), {.expected_offset = expected}));
  ASSERT_OK(producer->abort());

  expect_conflict(a_->append(batch("x"), {.expected_offset = 0}), 2);
  EXPECT_OK(a_->append(batch("0"), {.expected_offset = 2}));
}

TEST_P(ExpectedOffset, IsCheckedAfterAValidationInTheBackground) {
  for (const Offset expected : {0, 1, 1}) {
    submit(batch("v", {.codec = Codec::kGzip}),
           {.validate_in_background = true, .expected_offset = expected});
  }
  await_results();

  EXPECT_OK(results_[1]);
  expect_conflict(results_[2], 2);
}

TEST_P(ExpectedOffset, AppliesToAReplica) {
  const auto replicate = [this](Offset base, Offset expected) {
    return a_->append(batch("v", {.base_offset = base, .leader_epoch = 0}),
                      {.origin = AppendOrigin::kReplica, .expected_offset = expected});
  };
  ASSERT_OK(replicate(0, 0));

  expect_conflict(replicate(0, 0), 1);
  expect_conflict(replicate(5, 5), 1);
  EXPECT_OK(replicate(1, 1));
}

TEST_P(ExpectedOffset, AppliesToEachOfSeveralAppendsThatStartTogether) {
  const StoreCore& store = *StoreCore::of(*backend_.store);
  std::vector<LogAppend> appends;
  appends.push_back({store.find({"a", 0}).open, batch("0"), {.expected_offset = 0}});
  appends.push_back({store.find({"b", 0}).open, batch("x"), {.expected_offset = 1}});

  const std::vector<Result<AppendResult>> results = append_together(std::move(appends));

  EXPECT_OK(results[0]);
  expect_conflict(results[1], 0);
}

TEST_P(ExpectedOffset, ReportsAWaitingConflictBeforeTheCloseReturns) {
  submit(batch("0"), {});
  submit(batch("x"), {.expected_offset = 0});

  ASSERT_OK(a_->close());

  ASSERT_EQ(results_.size(), 2U);
  expect_conflict(results_[1], 1);
}

using PlainBytes = ExpectedOffset;

TEST_P(PlainBytes, KeepTheirErrorCodeAndNameTheRightCall) {
  for (const auto& [text, code] :
       {std::pair(std::string("hello"), ErrorCode::kInvalidRecord),
        std::pair(std::string(200, 'x'), ErrorCode::kCorruptBatch),
        std::pair(std::string(8, '\0'), ErrorCode::kInvalidRecord),
        std::pair(std::string(200, '\0'), ErrorCode::kCorruptBatch),
        std::pair(std::string(8, '\0') + std::string(200, 'x'), ErrorCode::kCorruptBatch),
        std::pair(std::string(200, '\2'), ErrorCode::kInvalidRecord)}) {
    const auto refused = a_->append(Buffer::copy_of(std::as_bytes(std::span(text))));

    EXPECT_ERROR(code, refused);
    EXPECT_TRUE(refused.error().message.contains("append_record")) << refused.error().message;
  }
}

TEST_P(PlainBytes, AreNotConfusedWithACorruptBatch) {
  for (const std::size_t position : {0U, 8U, 16U, 30U}) {
    Buffer corrupt = batch("v");
    corrupt.mutable_bytes()[position] ^= std::byte{0x40};

    const auto refused = a_->append(std::move(corrupt));

    ASSERT_FALSE(refused.ok());
    EXPECT_FALSE(refused.error().message.contains("append_record")) << position;
  }
}

INSTANTIATE_TEST_SUITE_P(Commit, ExpectedOffset,
                         ::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                         strategy_name);
INSTANTIATE_TEST_SUITE_P(Commit, PlainBytes, ::testing::Values(CommitStrategy::kPerLog),
                         strategy_name);

}  // namespace
}  // namespace oncelog::testing
