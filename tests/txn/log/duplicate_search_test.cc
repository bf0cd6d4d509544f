// LogOptions::duplicate_search: retries of batches before a producer's last five.
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/format/sequence.h"
#include "storage/sim/random.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class DuplicateSearch : public ::testing::Test {
 protected:
  /// Producer 7 appends single records with the sequences `first` to `first` + `count` - 1.
  void append_batches(Sequence first, int count) {
    for (int i = 0; i < count; ++i)
      must_append(*log_, batch_of(first + i));
  }
  static Buffer batch_of(Sequence sequence, int count = 1) {
    return make_batch({.producer_id = 7, .epoch = 0, .sequence = sequence, .count = count});
  }

  SimStore store_;
  LogOptions options_{.segment_bytes = 2000, .duplicate_search = true};
  std::shared_ptr<Log> log_ = store_.open_log(options_);
};

TEST_F(DuplicateSearch, IsOffByDefault) {
  log_ = store_.open_log({}, "plain");
  append_batches(0, 6);
  EXPECT_EQ(refusal(*log_, batch_of(0)), ErrorCode::kOutOfOrderSequence);
}

TEST_F(DuplicateSearch, FindsEveryBatchOfInterleavedProducersAlsoAfterARestart) {
  sim::Random random(1);
  std::vector<Sequence> next{0, 0, 0, std::numeric_limits<Sequence>::max() - 20};
  std::vector<std::pair<BatchSpec, Offset>> sent;
  for (int i = 0; i < 300; ++i) {
    // Producer 0 is rare, and timestamps are not in order.
    const std::size_t producer = i % 40 == 0 ? 0 : 1 + random.below(3);
    const BatchSpec spec{.producer_id = static_cast<ProducerId>(producer),
                         .epoch = 0,
                         .sequence = next[producer],
                         .count = 1 + static_cast<int>(random.below(4)),
                         .timestamp = kNow + i + static_cast<TimestampMs>(random.below(100))};
    next[producer] = increment_sequence(next[producer], spec.count);
    sent.emplace_back(spec, must_append(*log_, make_batch(spec)));
  }

  for (const Restart how : {Restart::kNone, Restart::kPower}) {
    restart(store_, log_, how, options_);
    for (const auto& [spec, offset] : sent) {
      const Result<AppendResult> retried = log_->append(make_batch(spec));
      ASSERT_OK(retried);
      EXPECT_TRUE(retried->duplicate && retried->durable);
      EXPECT_EQ(retried->first_offset, offset);
    }
  }
}

TEST_F(DuplicateSearch, ReturnsTheOriginalAppendTime) {
  options_.timestamp_type = TimestampType::kLogAppendTime;
  ASSERT_OK(log_->set_options(options_));
  const AppendResult original = log_->append(batch_of(0)).value();
  store_.io().clock().sleep_ns(1'000'000'000);
  append_batches(1, 5);

  EXPECT_EQ(log_->append(batch_of(0)).value().log_append_time, original.log_append_time);
}

TEST_F(DuplicateSearch, RejectsWhatTheLogDoesNotHave) {
  for (int i = 0; i < 30; ++i)
    must_append(*log_, make_batch({}));
  append_batches(10, 20);

  EXPECT_EQ(refusal(*log_, batch_of(9)), ErrorCode::kOutOfOrderSequence);
  EXPECT_EQ(refusal(*log_, batch_of(12, 2)), ErrorCode::kOutOfOrderSequence);
  EXPECT_EQ(refusal(*log_, batch_of(31)), ErrorCode::kOutOfOrderSequence);
  ASSERT_OK(log_->delete_records(35));
  EXPECT_EQ(refusal(*log_, batch_of(14)), ErrorCode::kOutOfOrderSequence);
  EXPECT_EQ(must_append(*log_, batch_of(15)), 35);
}

TEST_F(DuplicateSearch, WaitsForAnOriginalThatIsStillQueued) {
  for (Sequence sequence = 0; sequence < 6; ++sequence)
    log_->append(batch_of(sequence), {}, nullptr);

  const Result<AppendResult> retried = log_->append(batch_of(0));

  ASSERT_OK(retried);
  EXPECT_TRUE(retried->duplicate && retried->durable);
}

TEST_F(DuplicateSearch, FailsIfTheLogResignsOrClosesMeanwhile) {
  append_batches(0, 6);
  std::optional<Result<AppendResult>> outcome;
  const auto retry = [&] {
    outcome.reset();
    log_->append(batch_of(0), {}, [&](const Result<AppendResult>& result) { outcome = result; });
  };

  retry();
  log_->resign_leadership(nullptr);
  while (!outcome)
    store_.store().poll(1'000'000);
  EXPECT_EQ(outcome->error().code, ErrorCode::kNotLeader);

  ASSERT_OK(log_->assign_leader_epoch(1));
  retry();
  ASSERT_OK(log_->close());
  ASSERT_TRUE(outcome && !outcome->ok());
  EXPECT_EQ(outcome->error().code, ErrorCode::kNotOpen);
}

TEST_F(DuplicateSearch, TakesNoMoreIoForADistantBatchOfALoneProducer) {
  append_batches(0, 1000);
  const auto count_operations = [this](Sequence sequence) {
    EXPECT_EQ(must_append(*log_, batch_of(sequence)), sequence);  // opens the segments
    const std::uint64_t before = store_.io().operation_count();
    must_append(*log_, batch_of(sequence));
    return store_.io().operation_count() - before;
  };

  const std::uint64_t near = count_operations(900);

  EXPECT_LE(count_operations(1), near + 2);
}

}  // namespace
}  // namespace oncelog::testing
