// Planning and applying a repair through the public API.
#include "oncelog/repair.h"

#include "tests/txn/offline/offline_fixture.h"

namespace oncelog::testing {
namespace {

using OfflineRepair = OfflineFixture;

TEST_F(OfflineRepair, PlanChangesNothingAndApplyRestoresTheIndex) {
  const auto healthy = contents();
  flip(sim_.file(3, ".txnindex"), 9);
  const auto corrupt = contents();

  const RepairPlan plan = plan_repair(files(), "data").value();
  EXPECT_EQ(contents(), corrupt);
  const RepairReport report = apply_repair(files(), plan).value();

  EXPECT_TRUE(report.partitions.at(0).before.has_errors());
  EXPECT_TRUE(report.partitions.at(0).applied);
  EXPECT_FALSE(report.has_errors());
  EXPECT_EQ(contents(), healthy);
}

TEST_F(OfflineRepair, TruncatesOnlyOnRequest) {
  corrupt_offset_one();
  const auto before = contents();

  const RepairReport refused = repair_partitions(files(), kPath).value();
  EXPECT_TRUE(refused.has_errors());
  EXPECT_TRUE(refused.partitions.at(0).needs_truncation);
  EXPECT_EQ(contents(), before);

  EXPECT_FALSE(repair_partitions(files(), kPath, {.truncate = true})->has_errors());
  EXPECT_EQ(*visible(inspect(), {}), Offsets{0});
}

TEST_F(OfflineRepair, RefusesAPlanThatWouldNowRemoveMoreRecords) {
  corrupt_offset_one();
  const RepairPlan plan = plan_repair(files(), kPath, {.truncate = true}).value();
  const Buffer longer = joined(Buffer(get(sim_.file(3, ".log"))), numbered(make_batch({}), 7));
  put(sim_.file(3, ".log"), {longer.bytes().begin(), longer.bytes().end()});
  const auto before = contents();

  EXPECT_EQ(error_code_in(apply_repair(files(), plan)), ErrorCode::kBusy);
  EXPECT_EQ(contents(), before);
}

TEST_F(OfflineRepair, RefusesALockedDirectoryAndAnUnreplayedJournal) {
  corrupt_offset_one();
  const RepairPlan plan = plan_repair(files(), kPath, {.truncate = true}).value();
  const auto lock = files().open("data/.lock", OpenMode::kCreate).value();
  ASSERT_TRUE(lock->lock().ok());

  EXPECT_EQ(error_code_in(apply_repair(files(), plan)), ErrorCode::kLocked);

  ASSERT_TRUE(lock->close().ok());
  put("data/oncelog.journal", {});
  EXPECT_EQ(error_code_in(apply_repair(files(), plan)), ErrorCode::kPolicyViolation);
}

// Without the checkpoints, a corrupt last batch could pass for a torn write and be truncated.
TEST_F(OfflineRepair, FailsIfACheckpointCannotBeRead) {
  for (const auto& [point, file] : {std::pair(FaultPoint::kRead, "recovery-point-*"),
                                    std::pair(FaultPoint::kStat, ".kafka_cleanshutdown")}) {
    FaultIo io = failing(point, file);
    EXPECT_EQ(error_code_in(verify_partition(io.files(), kPath)), ErrorCode::kIo) << file;
    EXPECT_EQ(error_code_in(plan_repair(io.files(), kPath)), ErrorCode::kIo) << file;
    EXPECT_EQ(error_code_in(repair_partitions(io.files(), kPath)), ErrorCode::kIo) << file;
  }
}

TEST_F(OfflineRepair, RestoresTheCleanMarkerIfALaterPartitionCannotBeRead) {
  flip(sim_.file(3, ".txnindex"), 9);
  ASSERT_TRUE(files().make_directory("data/u-0").ok());
  put("data/u-0/00000000000000000000.log", get(sim_.file(0, ".log")));
  FaultIo io = failing(FaultPoint::kRead, "data/u-0/*");

  EXPECT_EQ(error_code_in(repair_partitions(io.files(), "data")), ErrorCode::kIo);

  const VerifyReport after = verify_partition(files(), kPath).value();
  EXPECT_FALSE(after.has_errors());
  EXPECT_TRUE(after.directory.checkpoints.clean_shutdown);
}

TEST_F(OfflineRepair, RejectsInvalidTopicIds) {
  for (const char* id : {"", "short", "AAAAAAAAAAAAAAAAAAAAAA"}) {
    EXPECT_EQ(error_code_in(plan_repair(files(), kPath, {.topic_id = id})),
              ErrorCode::kInvalidArgument)
        << id;
  }
}

TEST_F(OfflineRepair, RenamesFilesWithAKafkaSuffixWithoutOverwriting) {
  put("data/t-0/oncelog-damaged-0-70.bin", Bytes(1));
  auto expected = contents();
  expected["data/t-0/oncelog-damaged-0-70.1.bin"] = Bytes(2);
  put("data/t-0/oncelog-damaged-0-70.log", Bytes(2));
  put("data/t-0/oncelog.tmp.00000000000000000003.index", Bytes(3));
  const VerifyFinding finding = verify_partition(files(), kPath)->findings.at(0);
  EXPECT_EQ(finding.file, "oncelog-damaged-0-70.log");
  EXPECT_EQ(finding.severity, Severity::kError);

  const RepairPlan plan = plan_repair(files(), kPath).value();

  EXPECT_FALSE(plan.report().has_errors());
  EXPECT_FALSE(apply_repair(files(), plan)->has_errors());
  EXPECT_EQ(contents(), expected);
}

TEST_F(OfflineRepair, RenamesEvenIfTheLogNeedsTruncation) {
  corrupt_offset_one();
  auto expected = contents();
  expected["data/t-0/oncelog-damaged-0-70.bin"] = Bytes(2);
  put("data/t-0/oncelog-damaged-0-70.log", Bytes(2));

  EXPECT_TRUE(repair_partitions(files(), kPath)->has_errors());
  EXPECT_EQ(contents(), expected);
}

TEST_F(OfflineRepair, CanBeRepeatedAfterAPowerLossAtAnyStep) {
  corrupt_offset_one();
  put("data/t-0/oncelog-damaged-9-9.log", Bytes(2));
  ASSERT_TRUE(files().sync_directory(kPath).ok());
  for (std::int64_t step = 1;; ++step) {
    SCOPED_TRACE(step);
    const auto disk = disk_->clone();
    const auto faults = std::make_shared<FaultPlan>();
    ASSERT_TRUE(faults->add({.on = FaultPoint::kChange, .nth = step, .times = -1}).ok());
    FaultIo dying(std::make_shared<SimIo>(disk), faults);
    const bool completed = repair_partitions(dying.files(), kPath, {.truncate = true}).ok();
    disk->power_cut(PowerCut::kSubset, static_cast<std::uint64_t>(step));
    SimIo io(disk);

    EXPECT_FALSE(repair_partitions(io.files(), kPath, {.truncate = true})->has_errors());
    EXPECT_EQ(*visible(*PartitionInspector::open(io.files(), kPath), {}), Offsets{0});
    EXPECT_TRUE(io.files().stat("data/t-0/oncelog-damaged-9-9.bin").ok());
    if (faults->hits() > 0) continue;
    EXPECT_TRUE(completed);
    EXPECT_GT(step, 5);
    break;
  }
}

}  // namespace
}  // namespace oncelog::testing
