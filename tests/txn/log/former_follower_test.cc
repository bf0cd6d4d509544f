// The duplicate check of a leader that has received the originals compressed, as a follower.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "index/sidecar.h"
#include "storage/format/content_hash.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

struct SentBatch {
  int number = 0;
  Codec codec = Codec::kZstd;
  std::string value = "v";
  int count = 2;
  TimestampMs timestamp = kNow;
};

class FormerFollower : public ::testing::TestWithParam<Restart> {
 protected:
  /// More than one task of RecentBatchHasher takes.
  static constexpr int kBatches = 40;
  static constexpr Offset kEnd = Offset{2} * kBatches;

  /// The sequences of a batch equal its offsets. All batches have the same keys.
  static Buffer build(const SentBatch& sent) {
    RecordBatchBuilder builder(
        {.producer = {7, 0}, .base_sequence = 2 * sent.number, .codec = sent.codec});
    for (int i = 0; i < sent.count; ++i) {
      const std::string key = std::to_string(i);
      builder.add({.timestamp_ms = sent.timestamp, .key = key, .value = sent.value});
    }
    return std::move(builder).finish();
  }
  void follow() {
    log_ = store_.open_log(options_);
    for (int number = 0; number < kBatches; ++number)
      must_append(*log_, numbered(build({.number = number}), Offset{2} * number), as_replica());
    ASSERT_OK(log_->set_high_watermark(kEnd));
  }
  void lead() {
    restart(store_, log_, GetParam(), options_);
    ASSERT_OK(log_->assign_leader_epoch(1));
  }
  void expect_duplicate(int number) {
    for (const Codec codec : {Codec::kZstd, Codec::kGzip, Codec::kNone}) {
      const Result<AppendResult> retried = log_->append(build({.number = number, .codec = codec}));
      ASSERT_OK(retried);
      EXPECT_TRUE(retried->duplicate);
      EXPECT_EQ(retried->first_offset, 2 * number);
    }
  }
  void expect_refused(const SentBatch& sent) {
    EXPECT_EQ(refusal(*log_, build(sent)), ErrorCode::kOutOfOrderSequence) << sent.number;
  }
  /// For the batches before the last five.
  void expect_records_decide() {
    for (int number = 0; number < kBatches - 5; ++number) {
      expect_duplicate(number);
      expect_refused({.number = number, .value = "w"});
    }
    EXPECT_EQ(log_->offsets().log_end, kEnd);
  }

  SimStore store_;
  LogOptions options_{.segment_bytes = 2000, .duplicate_search = true};
  std::shared_ptr<Log> log_;
};

TEST_P(FormerFollower, ComparesTheRecordsOfEarlierBatchesInAnyCodec) {
  follow();
  lead();

  expect_records_decide();
}

TEST_P(FormerFollower, ComparesTheRecordsOfTheLastFiveBatchesWithoutTimestamps) {
  follow();
  lead();

  expect_duplicate(kBatches - 1);
  expect_refused({.number = kBatches - 1, .value = "w"});
  EXPECT_EQ(must_append(*log_, build({.number = kBatches - 1, .timestamp = kNow + 1})), kEnd - 2);
}

TEST_P(FormerFollower, RefusesAnEarlierBatchWithOtherTimestampsOrAnotherCount) {
  follow();
  lead();

  expect_refused({.number = 3, .timestamp = kNow + 1});
  expect_refused({.number = 3, .count = 1});
  expect_refused({.number = 0, .count = 5});
}

TEST_P(FormerFollower, ForgetsOnlyTheBatchesThatATruncationRemoves) {
  follow();
  ASSERT_OK(log_->truncate(20));
  lead();

  expect_duplicate(0);
  expect_refused({.number = 20});
}

TEST_P(FormerFollower, NeitherAcknowledgesNorRefusesWhileTheOriginalCannotBeRead) {
  follow();
  lead();
  ASSERT_OK(store_.faults().add({.on = FaultPoint::kRead, .times = -1}));

  EXPECT_EQ(refusal(*log_, build({})), ErrorCode::kBusy);
  EXPECT_EQ(refusal(*log_, build({.value = "w"})), ErrorCode::kBusy);

  store_.faults().clear();
  expect_records_decide();
}

TEST_P(FormerFollower, NeitherAcknowledgesNorRefusesIfTheOriginalIsCorrupt) {
  follow();
  ASSERT_OK(log_->close());
  const std::string path = store_.file(0, ".log");
  log_ = store_.open_log(options_);
  lead();
  std::vector<std::byte> bytes = store_.disk().read_file(path).value();
  bytes[build({}).size() - 1] ^= std::byte{1};
  ASSERT_OK(store_.disk().write_file(path, bytes));

  EXPECT_EQ(refusal(*log_, build({})), ErrorCode::kBusy);
  EXPECT_EQ(refusal(*log_, build({.value = "w"})), ErrorCode::kBusy);
}

TEST_P(FormerFollower, UsesTheHashesThatEarlierReleasesStoredForCompressedBatches) {
  follow();
  const std::string path = log_->directory() + "/oncelog.sidecar";
  ASSERT_OK(log_->close());
  Sidecar sidecar = decode_sidecar(store_.disk().read_file(path).value()).value();
  const Buffer first = build({});
  sidecar.recent_batches.replace_placeholder(
      sidecar.recent_batches.unhashed(0, 2).at(0),
      hash_content(RecordBatchView::parse(first.bytes()).value(), {}));
  ASSERT_OK(store_.disk().write_file(path, encode_sidecar(sidecar)));
  log_ = store_.open_log(options_);
  lead();
  ASSERT_OK(store_.faults().add({.on = FaultPoint::kRead, .times = -1}));

  expect_duplicate(0);
  expect_refused({.value = "w"});
}

TEST_P(FormerFollower, StillDecidesAfterDeleteRecords) {
  follow();
  ASSERT_OK(log_->delete_records(3));  // inside a batch
  ASSERT_OK(log_->delete_records(kEnd - 11));
  lead();

  expect_records_decide();
}

TEST_P(FormerFollower, ATruncationInterruptsSlowHashing) {
  follow();
  store_.reopen(log_, options_);
  ASSERT_OK(log_->set_high_watermark(kEnd - 4));
  ASSERT_OK(store_.faults().add({.on = FaultPoint::kRead, .times = -1, .delay_ms = 50}));
  Status deleted;

  log_->delete_records(kEnd - 10, [&](const Result<Offset>& start) { deleted = start.status(); });
  std::optional<Status> truncated;
  log_->truncate(kEnd - 2, [&](const Status& status) { truncated = status; });
  while (!truncated) {
    store_.store().poll();
    store_.io().executor().run_one();
  }

  ASSERT_OK(*truncated);
  EXPECT_ERROR(ErrorCode::kBusy, deleted);
  ASSERT_OK(log_->delete_records(kEnd - 10));
  lead();
  expect_duplicate(0);
  expect_duplicate(kBatches - 7);
}

TEST_P(FormerFollower, StillDecidesAfterRetention) {
  options_.retention_bytes = 1;
  follow();
  ASSERT_OK(log_->roll());
  ASSERT_OK(log_->flush());
  restart(store_, log_, Restart::kClean, options_);  // the sidecar now has the placeholders
  ASSERT_OK(log_->set_high_watermark(kEnd));
  ASSERT_OK(log_->apply_retention());
  ASSERT_GT(log_->state().value().segments.front().base_offset, 0);
  lead();

  expect_records_decide();
}

TEST_P(FormerFollower, StillDecidesAfterOneReadErrorDuringADeletion) {
  follow();
  store_.reopen(log_, options_);
  ASSERT_OK(log_->set_high_watermark(kEnd));
  ASSERT_OK(store_.faults().add({.on = FaultPoint::kRead, .file = "*.log"}));
  ASSERT_OK(log_->delete_records(kEnd - 10));
  lead();

  expect_records_decide();
}

TEST_P(FormerFollower, StillDecidesAfterCompaction) {
  options_.cleanup_compact = true;
  follow();
  ASSERT_OK(log_->roll());
  ASSERT_OK(log_->compact());
  ASSERT_EQ(read_offsets(*log_, Isolation::kLogEnd), (Offsets{kEnd - 2, kEnd - 1}));
  lead();

  expect_records_decide();
}

TEST_P(FormerFollower, RebuildsTheHashesOfDeletedBatchesWithoutItsSidecar) {
  options_.segment_bytes = 1 << 20;
  follow();
  ASSERT_OK(log_->delete_records(kEnd - 10));
  const std::string path = log_->directory() + "/oncelog.sidecar";
  ASSERT_OK(log_->close());
  ASSERT_OK(store_.disk().write_file(path, {}));
  log_ = store_.open_log(options_);
  lead();

  expect_records_decide();
}

TEST_P(FormerFollower, KeepsUnsavedHashesWhenAFullDiskMakesItReload) {
  options_.segment_bytes = 1 << 20;
  follow();
  store_.reopen(log_, options_);  // the sidecar now has the placeholders
  lead();
  ASSERT_OK(log_->set_high_watermark(kEnd));
  ASSERT_OK(store_.faults().add({.file = "oncelog.sidecar*", .sys_errno = ENOSPC}));
  ASSERT_OK(log_->delete_records(kEnd - 10));

  ASSERT_OK(store_.faults().add({.file = "*.log", .sys_errno = ENOSPC}));
  std::ignore = log_->append(build({.number = kBatches}));
  std::ignore = log_->flush();  // with a journal, this is the write that fails

  EXPECT_EQ(store_.faults().hits(), 2);
  expect_duplicate(0);
  expect_refused({.value = "w"});
}

TEST_P(FormerFollower, DeletesRecordsThatItCannotRead) {
  follow();
  lead();
  ASSERT_OK(log_->set_high_watermark(kEnd));
  ASSERT_OK(store_.faults().add({.on = FaultPoint::kRead, .times = -1}));

  ASSERT_OK(log_->delete_records(2));

  store_.faults().clear();
  EXPECT_EQ(refusal(*log_, build({})), ErrorCode::kBusy);
  EXPECT_EQ(refusal(*log_, build({.value = "w"})), ErrorCode::kBusy);
}

INSTANTIATE_TEST_SUITE_P(, FormerFollower, ::testing::ValuesIn(kRestarts));

}  // namespace
}  // namespace oncelog::testing
