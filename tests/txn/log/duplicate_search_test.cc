// LogOptions::duplicate_search: retries of batches before a producer's last five.
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "index/sidecar.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/format/sequence.h"
#include "storage/sim/random.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"
#include "txn/log/state/codec_workers.h"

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
  static Buffer first_batch(BatchSpec spec) {
    spec.producer_id = 7;
    spec.epoch = 0;
    spec.sequence = 0;
    return make_batch(spec);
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

TEST_F(DuplicateSearch, RejectsWhatTheLogNeverHad) {
  for (int i = 0; i < 30; ++i)
    must_append(*log_, make_batch({}));
  append_batches(10, 20);

  EXPECT_EQ(refusal(*log_, batch_of(9)), ErrorCode::kOutOfOrderSequence);
  EXPECT_EQ(refusal(*log_, batch_of(12, 2)), ErrorCode::kOutOfOrderSequence);
  EXPECT_EQ(refusal(*log_, batch_of(31)), ErrorCode::kOutOfOrderSequence);
}

TEST_F(DuplicateSearch, WaitsForAnOriginalThatIsStillQueued) {
  for (Sequence sequence = 0; sequence < 6; ++sequence)
    log_->append(batch_of(sequence), {}, nullptr);

  const Result<AppendResult> retried = log_->append(batch_of(0));

  ASSERT_OK(retried);
  EXPECT_TRUE(retried->duplicate && retried->durable);
}

TEST_F(DuplicateSearch, RejectsOtherRecordsWithAnOldSequence) {
  for (const TimestampType type : {TimestampType::kCreateTime, TimestampType::kLogAppendTime}) {
    options_.timestamp_type = type;
    log_ = store_.open_log(options_, type == TimestampType::kCreateTime ? "created" : "stamped");
    append_batches(0, 6);

    for (const BatchSpec& other : {BatchSpec{.value = "w"}, BatchSpec{.timestamp = kNow - 1}})
      EXPECT_EQ(refusal(*log_, first_batch(other)), ErrorCode::kOutOfOrderSequence);
  }
}

TEST_F(DuplicateSearch, AFormerFollowerRecognizesARetryInAnyCodec) {
  must_append(*log_, numbered(first_batch({.codec = Codec::kGzip}), 0), as_replica());
  options_.compression = Codec::kZstd;
  ASSERT_OK(log_->set_options(options_));
  append_batches(1, 5);

  for (const Restart how : {Restart::kNone, Restart::kPower}) {
    restart(store_, log_, how, options_);
    for (const Codec codec : {Codec::kNone, Codec::kLz4})
      EXPECT_EQ(must_append(*log_, first_batch({.codec = codec})), 0);
  }
}

TEST_F(DuplicateSearch, AFollowerHashesABatchThatIsTooLargeForAnOrdinaryWorker) {
  log_ = store_.open_log({.duplicate_search = true}, "large");
  const BatchSpec spec{.value = std::string(CodecWorkers::kOrdinaryBytesMax, 'v'),
                       .codec = Codec::kZstd};
  AppendOptions options = as_replica();
  options.validate_in_background = true;
  log_->append(numbered(first_batch(spec), 0), options, nullptr);
  append_batches(1, 5);

  EXPECT_EQ(must_append(*log_, first_batch(spec)), 0);
}

TEST_F(DuplicateSearch, AFollowerStoresABatchThatItCannotDecompress) {
  Buffer batch = numbered(first_batch({.codec = Codec::kZstd}), 0);
  batch.mutable_bytes()[kBatchHeaderBytes] ^= std::byte{1};
  store_be(batch.mutable_bytes(), batch_field::kCrc.offset, batch_crc(batch.bytes()));

  EXPECT_OK(log_->append(std::move(batch), as_replica()));
}

TEST_F(DuplicateSearch, RemembersDeletedSegmentsAcrossEveryKindOfRestart) {
  Sequence first = 0;
  for (const Restart how : kRestarts) {
    append_batches(first, 60);
    ASSERT_OK(log_->delete_records(first + 60));
    ASSERT_OK(log_->apply_retention());
    ASSERT_GT(log_->state().value().segments.front().base_offset, first);

    restart(store_, log_, how, options_);

    EXPECT_EQ(must_append(*log_, batch_of(first)), first);
    first += 60;
  }
}

TEST_F(DuplicateSearch, ATruncationForgetsOnlyTheBatchesThatItRemoves) {
  append_batches(0, 70);
  ASSERT_OK(log_->delete_records(40));
  ASSERT_GT(log_->apply_retention().value(), 0U);
  ASSERT_OK(log_->truncate(50));
  must_append(*log_, make_batch({.producer_id = 7, .epoch = 0, .sequence = 50, .value = "w"}));
  append_batches(51, 5);

  for (const Restart how : {Restart::kNone, Restart::kPower}) {
    restart(store_, log_, how, options_);
    EXPECT_EQ(must_append(*log_, batch_of(0)), 0);
    EXPECT_EQ(refusal(*log_, batch_of(50)), ErrorCode::kOutOfOrderSequence);
    EXPECT_EQ(refusal(*log_, batch_of(60)), ErrorCode::kOutOfOrderSequence);
  }
}

TEST_F(DuplicateSearch, AnOpeningWithoutItKeepsTheHashes) {
  append_batches(0, 1);
  restart(store_, log_, Restart::kClean, {});
  append_batches(1, 5);

  restart(store_, log_, Restart::kClean, options_);

  EXPECT_EQ(must_append(*log_, batch_of(0)), 0);
}

TEST_F(DuplicateSearch, ACompactedLogStoresItsHashesToo) {
  log_ = store_.open_log({.cleanup_compact = true, .duplicate_search = true}, "c");
  must_append(*log_, numbered(batch_of(0), 0), as_replica());

  ASSERT_OK(log_->close());

  const auto bytes = store_.disk().read_file(log_->directory() + "/oncelog.sidecar").value();
  EXPECT_EQ(decode_sidecar(bytes).value().recent_batches.all().size(), 1U);
}

TEST_F(DuplicateSearch, FindsTheLastBatchesOfAFormerLeaderAtAnyDistanceWithoutIo) {
  log_ = store_.open_log({.duplicate_search = true}, "long");
  ASSERT_OK(log_->assign_leader_epoch(1));
  append_batches(0, 5);
  ASSERT_OK(log_->assign_leader_epoch(2));
  append_batches(5, 1000);
  const std::uint64_t before = store_.io().operation_count();

  EXPECT_EQ(must_append(*log_, batch_of(0)), 0);

  EXPECT_EQ(store_.io().operation_count(), before);
}

}  // namespace
}  // namespace oncelog::testing
