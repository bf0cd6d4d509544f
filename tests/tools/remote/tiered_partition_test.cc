// The offline commands on a partition whose history is in a bucket that they cannot read.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/remote/tiered_node.h"

namespace oncelog::tools {
namespace {

constexpr const char* kRemoteNote = "the bucket has offsets 0 to 5";
constexpr const char* kAllValues = "plain0 committed0 plain1 committed1 local ";

class TieredPartition : public TieredNode {
 protected:
  void SetUp() override {
    TieredNode::SetUp();
    write_log({"orders", 0});
  }
  std::string whole_log(const std::string& data_dir = "data") const {
    return read_whole_log(data_dir, {"orders", 0});
  }
};

TEST_F(TieredPartition, EveryReportNamesTheOffsetsThatItLacks) {
  for (const char* const command :
       {"consume", "dump", "state", "explain-lso", "verify", "scrub", "repair"})
    expect_output(text("{} data/orders-0", command), kRemoteNote);
  expect_output("recover data/orders-0", "in the bucket, and not checked: offsets 0 to 5");
  expect_output("consume data/orders-0 --from 2", kRemoteNote, 2);
  EXPECT_EQ(run("consume data/orders-0 --from 8"), "local\n");
  for (const char* const command : {"consume", "dump", "state"}) {
    const Json remote = run_json(text("{} data/orders-0", command))["remote"];
    EXPECT_EQ(remote["logStartOffset"], Json(0)) << command;
    EXPECT_EQ(remote["localStartOffset"], Json(6)) << command;
  }
  EXPECT_EQ(whole_log(), kAllValues);
}

TEST_F(TieredPartition, ViewListsTheRemoteSegments) {
  run("view data/orders-0");
  const std::string page = read_text_file("log.html").value();
  for (const char* const part : {kRemoteNote, "2 segments in the bucket", "<td>3 to 5</td>"})
    EXPECT_NE(page.find(part), std::string::npos) << part;
}

TEST_F(TieredPartition, MigrateRefusesUnlessThePartIsAccepted) {
  expect_refusal("migrate data --to-files out", kRemoteNote);
  EXPECT_EQ(run_json("migrate data --to-files out --partial")["complete"], Json(false));
}

TEST_F(TieredPartition, AnInvalidOrMissingCopyIsNotTakenForAnUntieredLog) {
  flip_last_bit("data/orders-0/oncelog.manifest");
  for (int round = 0; round < 2; ++round) {
    expect_output("verify data", "oncelog.manifest", 1);
    expect_output("consume data/orders-0", "may be in the bucket");
    expect_refusal("migrate data --to-files out", "may be in the bucket");
    std::filesystem::remove("data/orders-0/oncelog.manifest");
  }
}

TEST_F(TieredPartition, ProduceWorksWithoutTheBucket) {
  std::ofstream("line") << "more\n";
  run("produce data/orders-0 --config segment.ms=999999999 <line");
  expect_output("produce data/orders-0 --config remote.storage.enable=false <line",
                "remote.log.delete.on.disable", 2);
  EXPECT_EQ(whole_log(), text("{}more ", kAllValues));
}

TEST_F(TieredPartition, DeleteRecordsDeletesOnlyWhatWasAskedFor) {
  const Json report = run_json("delete-records data/orders-0 3");
  EXPECT_EQ(report["previousLogStartOffset"], Json(0));
  EXPECT_EQ(report["logStartOffset"], Json(3));
  EXPECT_EQ(whole_log(), "plain1 committed1 local ");
  expect_output("delete-records data/orders-0 8", "the bucket keeps the records");
  EXPECT_EQ(whole_log(), "local ");
  EXPECT_EQ(run("consume data/orders-0"), "local\n");
}

TEST_F(TieredPartition, CopiesAndMovesKeepTheHistory) {
  expect_output("checkpoint data/orders-0 one", kRemoteNote);
  expect_output("checkpoint data all", "the bucket is not copied");
  run("move data/orders-0 moved");
  std::filesystem::remove_all("data");
  for (const char* const data_dir : {"one", "all", "moved"})
    EXPECT_EQ(whole_log(data_dir), kAllValues) << data_dir;
}

TEST_F(TieredPartition, ReplicasMayKeepDifferentLocalParts) {
  run("checkpoint data other");
  std::filesystem::remove("other/log-start-offset-checkpoint");
  const std::string second_segment = object("orders-0", ".log");
  std::filesystem::copy_file(second_segment, text("other/orders-0/{:020}.log", 3));
  expect_output("compare data/orders-0 other/orders-0 --replicas", kRemoteNote);
  run("delete-records data/orders-0 1");
  expect_output("compare data/orders-0 other/orders-0 --replicas", "different log start", 1);
}

TEST_F(TieredPartition, CommandsThatWouldDetachTheHistoryRefuse) {
  expect_refusal("compact data/orders-0 --force", "cannot be compacted");
  expect_refusal(text("repair data/orders-0 --topic-id {}", kOtherId), kId);
}

TEST_F(TieredPartition, ATruncatingRepairKeepsTheHistory) {
  const std::string active = text("data/orders-0/{:020}.log", 6);
  flip_last_bit(active);
  expect_output("repair data/orders-0 --cut", kRemoteNote);
  EXPECT_EQ(whole_log(), "plain0 committed0 plain1 committed1 ");
}

TEST_F(TieredPartition, ARepairOfAnUploadedSegmentKeepsTheUnuploadedRecords) {
  const auto store = open_with_bucket("data");
  const auto log = store->open_log({"orders", 0}).value();
  ASSERT_OK(log->roll());
  ASSERT_OK(log->sync_remote());
  ASSERT_OK(store->close());
  std::ofstream("line") << "more\n";
  run("produce data/orders-0 <line");
  flip_last_bit(text("data/orders-0/{:020}.log", 6));

  expect_output("verify data", "`oncelog repair` without --cut", 1);
  expect_refusal("repair data --dry-run", "would serve the offsets below 9 from the bucket", 0);
  run("repair data");

  run("verify data");
  EXPECT_EQ(whole_log(), text("{}more ", kAllValues));
}

TEST_F(TieredPartition, AGapBetweenTheTiersIsAnError) {
  const auto store = open_with_bucket("data");
  ASSERT_OK(store->open_log({"orders", 0}).value()->roll());
  ASSERT_OK(store->close());
  std::filesystem::remove(text("data/orders-0/{:020}.log", 6));

  expect_output("verify data", "hold offsets 6 to 8", 1);
  expect_output("repair data", "restore the segment with offset 6", 1);
}

TEST_F(TieredPartition, ALogThatWasTruncatedBelowTheBucketsEndContinuesThere) {
  const auto sync = [this] {
    const auto store = open_with_bucket("data");
    const auto log = store->open_log({"orders", 0}).value();
    EXPECT_OK(log->roll());
    Status synced = log->sync_remote();
    EXPECT_OK(store->close());
    return synced;
  };
  ASSERT_OK(sync());
  flip_last_bit(text("data/orders-0/{:020}.log", 6));
  std::filesystem::remove(text("data/orders-0/{:020}.snapshot", 9));
  expect_output("repair data/orders-0", object("orders-0", ".log").substr(sizeof("bucket")), 1);
  expect_output("repair data/orders-0 --cut", "the log continues there");
  std::ofstream("line") << "more\n";
  expect_output("produce data/orders-0 <line", "may lack records", 2);
  EXPECT_EQ(whole_log(), kAllValues);
  EXPECT_OK(sync());
  run("verify data");
}

TEST_F(TieredPartition, ARestoredLogCanReplaceALongerOne) {
  std::filesystem::rename("data/orders-0", "old");
  run("remote restore new --topic orders");
  run("checkpoint new/orders-0 data");
  EXPECT_EQ(whole_log(), "plain0 committed0 plain1 committed1 ");
  run("verify data");
}

}  // namespace
}  // namespace oncelog::tools
