// On real files: if the first batch after a compaction gap is corrupt, a truncation ends the log
// before the gap. The snapshot of that batch's segment is then above the log end, and is not used.
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "oncelog/repair.h"

#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

/// Offset 0 is kept. Compaction removes an idempotent batch at offset 1 and a transactional one at
/// offset 2, both of which the snapshot at offset 3 describes. The batch at offset 3 is corrupt.
class SnapshotAfterGap : public ::testing::Test {
 protected:
  static constexpr Offset kGap = 1;
  static constexpr Offset kSecondBase = 3;

  static Buffer idempotent_batch(Sequence sequence) {
    return make_keyed({{"idempotent", "v"}}, {.producer_id = 5, .epoch = 0, .sequence = sequence});
  }
  static Buffer transactional_batch(Sequence sequence) {
    return make_keyed({{"transactional", "v"}},
                      {.producer_id = 7, .epoch = 0, .sequence = sequence, .transactional = true});
  }

  void SetUp() override {
    ASSERT_OK(open(OnDamage::kFail));
    const std::string large(1200, 'v');  // keeps the compaction from merging the segments
    put(*log_, "first", large);
    must_append(*log_, idempotent_batch(0));
    must_append(*log_, transactional_batch(0));
    ASSERT_OK(log_->roll());
    put(*log_, "second", large);
    must_append(*log_, idempotent_batch(1));
    must_append(*log_, transactional_batch(1));
    must_append(*log_, make_marker(7, 0, ControlType::kCommit), as_coordinator());
    ASSERT_OK(log_->roll());
    must_compact(*log_);
    ASSERT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 3, 4, 5}));
    partition_ = log_->directory();
    ASSERT_OK(close());
    ASSERT_TRUE(std::filesystem::exists(path(FileKind::kSnapshot)));
    ASSERT_TRUE(std::filesystem::remove(partition_ + "/oncelog.sidecar"));
    std::fstream segment(path(FileKind::kLog), std::ios::in | std::ios::out | std::ios::binary);
    ASSERT_TRUE(segment.seekp(kBatchHeaderBytes + 100).put('!').flush());
  }

  Status open(OnDamage on_damage) {
    ONCELOG_TRY_ASSIGN(store_, Store::open({.data_dirs = {directory_.path("data")},
                                            .driver = Driver::kCaller,
                                            .background = false,
                                            .reserve_bytes = 0}));
    LogOptions options = compacted_options();
    options.on_damage = on_damage;
    ONCELOG_TRY_ASSIGN(log_, store_->open_log({"t", 0}, options));
    return {};
  }
  Status close() {
    log_.reset();
    return store_->close();
  }
  std::string path(FileKind kind) const { return partition_ + '/' + file_name(kind, kSecondBase); }
  /// Assigns the offsets of the gap again, and one more.
  void append_past_gap() {
    for (Offset offset = kGap; offset <= kSecondBase; ++offset)
      ASSERT_EQ(put(*log_, "later", "v"), offset);
  }

  test::TempDirectory directory_;
  std::string partition_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

TEST_F(SnapshotAfterGap, TheLastStableOffsetReachesTheLogEnd) {
  ASSERT_OK(open(OnDamage::kCut));

  append_past_gap();

  EXPECT_EQ(log_->offsets().last_stable, kSecondBase + 1);
  ASSERT_OK(close());
  ASSERT_OK(open(OnDamage::kFail));
  EXPECT_EQ(log_->offsets().last_stable, kSecondBase + 1);
}

TEST_F(SnapshotAfterGap, ARetryOfTheCompactedBatchIsStored) {
  ASSERT_OK(open(OnDamage::kCut));
  append_past_gap();

  const Offset offset = must_append(*log_, idempotent_batch(0));

  EXPECT_EQ(offset, kSecondBase + 1);
  EXPECT_EQ(contents_of(*log_, Isolation::kReadUncommitted)[offset], (KeyValue{"idempotent", "v"}));
}

TEST_F(SnapshotAfterGap, ARepairSucceeds) {
  const std::shared_ptr<Io> io = make_system_io().value();

  const Result<RepairReport> report =
      repair_partitions(io->files(), partition_, {.truncate = true});

  ASSERT_OK(report);
  for (const VerifyFinding& finding : report->partitions.at(0).remaining)
    ADD_FAILURE() << to_string(finding);
  ASSERT_OK(open(OnDamage::kFail));
  EXPECT_EQ(log_->offsets().log_end, kGap);
}

}  // namespace
}  // namespace oncelog::testing
