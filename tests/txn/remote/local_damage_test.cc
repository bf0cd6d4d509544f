// The bucket makes up for uploaded segments that are corrupt or missing on the disk.
#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

#include "oncelog/repair.h"

#include "storage/segment/file_names.h"
#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

enum class SegmentLoss : std::uint8_t { kMissing, kShortened, kPayload, kBaseOffset };

/// Offsets 0 to 7 are in both tiers, in four segments. The second has the marker of a transaction
/// in the first, and a record of one that aborts in the third.
class LocalDamage : public ::testing::TestWithParam<SegmentLoss> {
 protected:
  static constexpr const char* kDirectory = "/data/orders-0";

  static LogOptions keeping_options() {
    LogOptions options = tiered_options();
    options.local_retention_bytes = -2;
    return options;
  }
  static std::string path_of(Offset base, FileKind kind = FileKind::kLog) {
    return std::string(kDirectory) + '/' + file_name(kind, base);
  }

  void SetUp() override {
    node_.append_in_transaction(7, "aborted");
    node_.append("a");
    node_.roll();
    node_.end_transaction(7, ControlType::kAbort);
    ASSERT_OK(node_.log->append(batch_of("aborted", {{8, 0}, 0, true}, SimClock::kStartMs + 1)));
    node_.roll();
    node_.end_transaction(8, ControlType::kAbort);
    node_.append("b");
    node_.roll();
    node_.append_segments(1);
    node_.tier();
    node_.append_segments(1);
    node_.append("c");
    ASSERT_OK(node_.machine.store().close());
  }
  void damage(Offset base) {
    SimDisk& disk = node_.machine.disk();
    std::vector<std::byte> bytes = disk.read_file(path_of(base)).value();
    if (GetParam() == SegmentLoss::kShortened) bytes.pop_back();
    if (GetParam() == SegmentLoss::kPayload) bytes.back() ^= std::byte{1};
    if (GetParam() == SegmentLoss::kBaseOffset) bytes.at(7) ^= std::byte{64};
    ASSERT_OK(GetParam() == SegmentLoss::kMissing ? disk.remove_file(path_of(base))
                                                  : disk.write_file(path_of(base), bytes));
  }
  /// Without an index, the next open reads every batch.
  void force_scan() {
    ASSERT_OK(node_.machine.disk().remove_file(path_of(4, FileKind::kTxnIndex)));
  }
  Status open(const OpenLogOptions& options) {
    ONCELOG_TRY(node_.machine.start({"/data"}));
    ONCELOG_TRY_ASSIGN(node_.log, node_.machine.store().open_log_with(kTieredLog.name, options));
    return {};
  }
  Offset search() const {
    return node_.log->offset_for_timestamp(SimClock::kStartMs + 1, Isolation::kLogEnd)
        .value()
        .offset;
  }
  std::size_t files_set_aside() const { return node_.machine.paths_with("oncelog-damaged").size(); }

  const Values all_{"1:a", "5:b", "6:6", "7:7", "8:8", "9:9", "10:c"};
  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_, keeping_options()};
};

TEST_P(LocalDamage, AnOpenLogReadsTheBucketAndContinuesToUpload) {
  ASSERT_OK(node_.reopen());
  damage(2);

  EXPECT_EQ(read_values(*node_.log, 0), all_);
  EXPECT_EQ(node_.log->intact_start(), 4);
  EXPECT_EQ(node_.log->offsets().local_start, 0);
  EXPECT_ERROR(ErrorCode::kDamaged, node_.log->integrity());
  node_.tier();
  EXPECT_EQ(node_.log->offsets().remote_end, 10);
}

TEST_P(LocalDamage, ASearchUsesTheBucket) {
  ASSERT_OK(node_.reopen());
  damage(2);
  EXPECT_EQ(search(), 3);
}

TEST_P(LocalDamage, AnAsynchronousFetchUsesTheBucket) {
  ASSERT_OK(node_.reopen());
  damage(2);
  node_.machine.io().drop_caches();
  FetchBuffer buffer;
  const Offset offset = GetParam() == SegmentLoss::kBaseOffset ? 2 : 3;
  Offset next = kNoOffset;

  EXPECT_FALSE(node_.log->fetch_async({.offset = offset}, buffer,
                                      [&](const auto& page) { next = page->next_offset; }));
  node_.machine.run_until_idle();

  EXPECT_EQ(next, offset + 1);
}

TEST_P(LocalDamage, IntactSegmentsStayReadableDuringAnOutage) {
  ASSERT_OK(node_.reopen());
  damage(6);
  fail_requests(*bucket_, BucketRequest::Kind::kGet, "", BucketFault::kOutage);

  EXPECT_EQ(read_values(*node_.log, 6).back(), "REMOTE_UNAVAILABLE");
  FetchBuffer buffer;
  EXPECT_OK(node_.log->fetch({.bytes_max = 0}, buffer));
  EXPECT_EQ(read_values(*node_.log, 8).size(), 3U);
}

TEST_P(LocalDamage, OpeningKeepsAllRecordsAndFilesWhereverItCrashes) {
  damage(2);
  force_scan();
  const std::size_t kept = GetParam() == SegmentLoss::kMissing ? 1 : 2;
  const auto check = [&](SimMachine& machine) {
    ASSERT_OK(machine.start({"/data"}));
    const auto log = machine.store().open_log_with(kTieredLog.name, {.sole_writer = true});
    ASSERT_OK(log);
    EXPECT_EQ(read_values(**log, 0), all_);
    EXPECT_OK((*log)->append(batch_of("d")));
    EXPECT_OK((*log)->integrity());
    EXPECT_EQ(machine.paths_with("oncelog-damaged").size(), kept);
  };
  ASSERT_OK(node_.machine.start({"/data"}));

  node_.machine.for_each_crash_state(
      [&] { ASSERT_OK(node_.machine.store().open_log(kTieredLog.name)); }, check);

  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kDamaged), 1U);
}

TEST_P(LocalDamage, OpeningNeedsNoSidecarAndTruncatesNothing) {
  damage(2);
  damage(6);
  ASSERT_OK(node_.machine.disk().remove_file(std::string(kDirectory) + "/oncelog.sidecar"));

  ASSERT_OK(open({.on_damage = OnDamage::kCut}));

  EXPECT_EQ(read_values(*node_.log, 0), all_);
  EXPECT_EQ(node_.log->offsets().local_start, 8);
}

TEST_P(LocalDamage, AReadOnlyOpenServesAllRecords) {
  damage(2);
  force_scan();

  ASSERT_OK(open({.on_damage = OnDamage::kReadOnly}));

  EXPECT_EQ(search(), 3);
  EXPECT_EQ(read_values(*node_.log, 0), all_);
}

TEST_P(LocalDamage, AnUnuploadedSegmentStillFailsTheOpen) {
  damage(2);
  damage(8);
  force_scan();

  EXPECT_ERROR(ErrorCode::kDamaged, node_.reopen());
  EXPECT_EQ(files_set_aside(), 0U);
}

TEST_P(LocalDamage, ARepairStartsTheLocalPartAtTheNextSnapshotAndKeepsThat) {
  damage(2);
  ASSERT_OK(node_.machine.disk().write_file(path_of(4, FileKind::kSnapshot), {}));
  FileSystem& files = node_.machine.io().files();

  const RepairPlan plan = plan_repair(files, kDirectory, {.truncate = true}).value();
  EXPECT_FALSE(apply_repair(files, plan).value().has_errors());

  EXPECT_OK(files.stat(path_of(6, FileKind::kSnapshot)));
  ASSERT_OK(open({.sole_writer = true}));
  EXPECT_EQ(node_.log->offsets().local_start, 6);
  EXPECT_EQ(read_values(*node_.log, 0), all_);
}

INSTANTIATE_TEST_SUITE_P(Kinds, LocalDamage,
                         ::testing::Values(SegmentLoss::kMissing, SegmentLoss::kShortened,
                                           SegmentLoss::kPayload, SegmentLoss::kBaseOffset));

}  // namespace
}  // namespace oncelog::testing
