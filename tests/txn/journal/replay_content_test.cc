// Only the content of a log decides whether replay writes an entry, and no entry vanishes silently.
#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "recovery/journal/journal_replay.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"
#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class ReplayContent : public ::testing::Test {
 protected:
  using Bytes = std::vector<std::byte>;

  void SetUp() override { machine_.start(); }
  /// Batches with these numbers, from `offset` on.
  static Bytes batches(Offset offset, const Numbers& numbers, std::size_t padding = 0) {
    Bytes bytes;
    for (const std::int64_t number : numbers) {
      Buffer batch = record_batch(number, padding);
      set_base_offset(batch.mutable_bytes(), offset++);
      bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
    }
    return bytes;
  }
  Bytes read(const std::string& path) { return machine_.disk().read_file(path).value(); }
  /// Kills the store, and replays its journal over a segment with these bytes.
  void replay_over(const Bytes& bytes) {
    machine_.kill();
    ASSERT_OK(machine_.disk().write_file(segment_, bytes));
    machine_.start(0);
  }
  bool has_loss() {
    return std::ranges::any_of(machine_.disk().paths(), [](const std::string& path) {
      return path.contains("oncelog-lost-");
    });
  }

  const std::string segment_ = "data/t-0/" + file_name(FileKind::kLog, 0);
  const std::string journal_ = "data/oncelog.journal";
  JournalMachine machine_;
};

TEST_F(ReplayContent, IgnoresAStaleCleanShutdownMarker) {
  append_records(machine_.log(), 3);
  machine_.kill();
  ASSERT_OK(machine_.disk().write_file("data/.kafka_cleanshutdown", {}));

  machine_.start();

  EXPECT_EQ(numbers_in(machine_.log()), numbers_below(3));
  EXPECT_FALSE(has_loss());
}

TEST_F(ReplayContent, DoesNotRenewAStaleMarkerForALogThatWasNotRecovered) {
  append_records(machine_.log(), 3);
  machine_.kill();
  ASSERT_OK(machine_.disk().write_file("data/.kafka_cleanshutdown", {}));
  machine_.start(0);

  ASSERT_OK(machine_.store().close());

  EXPECT_FALSE(machine_.has_path(".kafka_cleanshutdown"));
}

TEST_F(ReplayContent, RestoresAppendsThatFollowAFailedTruncation) {
  append_records(machine_.log(), 10);
  machine_.reopen_logs();
  ASSERT_OK(machine_.store().checkpoint());
  ASSERT_OK(
      machine_.faults().add({.on = FaultPoint::kWrite, .file = "*recovery-point*", .times = -1}));
  ASSERT_FALSE(machine_.log().truncate(5).ok());
  static_cast<void>(machine_.log().close());
  machine_.faults().clear();
  machine_.reopen_logs();
  ASSERT_OK(machine_.store().checkpoint());
  append_records(machine_.log(), 3);
  const Offset end = machine_.log().offsets().log_end;

  machine_.start();

  EXPECT_EQ(numbers_in(machine_.log()), numbers_below(end));
}

// The segment has the entries, but recovery can take them for a torn write and truncate them.
TEST_F(ReplayContent, RecordsALossForEntriesThatFollowACorruptHeader) {
  append_records(machine_.log(), 1);
  ASSERT_OK(machine_.store().close());
  machine_.start();
  append_records(machine_.log(), 3);
  ASSERT_OK(machine_.log().flush());
  Bytes corrupt = read(segment_);
  corrupt[6] ^= std::byte{1};  // raises the first base offset

  replay_over(corrupt);

  EXPECT_TRUE(has_loss());
}

TEST_F(ReplayContent, KeepsDifferentBatchesAndRecordsTheEntriesAsLost) {
  append_records(machine_.log(), 3);

  machine_.log_options().visibility = Visibility::kEmbedder;  // opens despite the recorded loss
  replay_over(batches(0, {7}));
  machine_.lose_power();
  machine_.start();

  EXPECT_EQ(numbers_in(machine_.log(), Isolation::kLogEnd), Numbers{7});
  EXPECT_TRUE(machine_.has_path("t-0/oncelog-lost-0-2"));
  EXPECT_TRUE(machine_.has_path("-0.bin"));
}

TEST_F(ReplayContent, KeepsTheSameRecordsAtLaterOffsets) {
  append_records(machine_.log(), 3);

  replay_over(batches(20, {0, 1}));

  EXPECT_EQ(read(segment_), batches(20, {0, 1}));
}

TEST_F(ReplayContent, KeepsValidBatchesAfterACorruptOne) {
  append_records(machine_.log(), 5);
  Bytes other = batches(20, {7, 8}, 30);
  other.at(80) ^= std::byte{1};

  replay_over(other);

  EXPECT_EQ(read(segment_), other);
}

TEST_F(ReplayContent, RepairsAWriteThatLostAnyPrefixOrSuffix) {
  append_records(machine_.log(), 2);
  const Bytes journal = read(journal_);
  machine_.start(0);
  const Bytes whole = read(segment_);

  for (std::ptrdiff_t split = 0; split < 2 * std::ssize(whole) && !HasFailure(); ++split) {
    Bytes torn = whole;
    const auto middle = torn.begin() + split / 2;
    std::fill(split % 2 == 0 ? torn.begin() : middle, split % 2 == 0 ? middle : torn.end(),
              std::byte{0});
    machine_.kill();
    ASSERT_OK(machine_.disk().write_file(journal_, journal));
    replay_over(torn);
    EXPECT_EQ(read(segment_), whole) << split;
  }
  EXPECT_FALSE(has_loss());
}

TEST_F(ReplayContent, CreatesNoSegmentInsideTheLog) {
  machine_.log_options().segment_bytes = 4096;
  machine_.start();
  append_records(machine_.log(), 1, 3000);
  ASSERT_OK(machine_.log().flush());
  machine_.hold_background();
  append_records(machine_.log(), 1, 3000);
  ASSERT_EQ(machine_.segment_bytes(1), -1);
  Bytes continued = read(segment_);
  const Bytes more = batches(1, {7, 8});
  continued.insert(continued.end(), more.begin(), more.end());

  replay_over(continued);

  EXPECT_EQ(machine_.segment_bytes(1), -1);
  EXPECT_TRUE(machine_.has_path("t-0/oncelog-lost-1-1"));
}

TEST_F(ReplayContent, DoesNotExtendASegmentThatCompactionHasShortened) {
  machine_.log_options().cleanup_compact = true;
  machine_.log_options().segment_bytes = 4096;
  machine_.start();
  const auto put = [&](const char* key, const std::string& value) {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = kNow, .key = key, .value = value});
    must_append(machine_.log(), std::move(builder).finish());
  };
  put("kept", "0");
  put("replaced", "1" + std::string(3000, 'x'));
  const Bytes old_journal = read(journal_);
  put("replaced", "2" + std::string(3000, 'x'));
  ASSERT_OK(machine_.log().roll());
  machine_.settle();
  ASSERT_OK(machine_.log().compact());
  ASSERT_GT(machine_.segment_bytes(2), 0);
  machine_.kill();
  ASSERT_OK(machine_.disk().write_file(journal_, old_journal));

  machine_.log_options().visibility = Visibility::kEmbedder;  // opens despite the recorded loss
  machine_.start();

  EXPECT_EQ(numbers_in(machine_.log(), Isolation::kLogEnd), (Numbers{0, 2}));
}

TEST_F(ReplayContent, ReportsNoLossForADeletedLogThatBeganLikeItsSuccessor) {
  append_records(machine_.log(), 1, 300'000);  // bypasses the journal
  append_records(machine_.log(), 1);
  ASSERT_OK(machine_.store().delete_log({"t", 0}));
  append_records(*machine_.store().open_log({"t", 0}, machine_.log_options()).value(), 1, 300'000);

  machine_.start();

  EXPECT_EQ(numbers_in(machine_.log()), Numbers{0});
  EXPECT_FALSE(has_loss());
}

TEST_F(ReplayContent, ReadsInBoundedPieces) {
  machine_.options().journal_bytes_max = 64 << 20;
  machine_.start();
  append_records(machine_.log(), 70, 200'000);

  SimIo io(machine_.disk().clone());
  std::int64_t largest = 0;
  io.on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kRead) largest = std::max(largest, operation.bytes);
  });

  ASSERT_OK(replay_journal(io.files(), "data",
                           [](const TopicPartition&) { return CheckpointedState(); }));

  EXPECT_EQ(largest, 2 << 20);
}

}  // namespace
}  // namespace oncelog::testing
