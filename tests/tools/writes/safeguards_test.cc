// Refusals, next steps and checkpoints of individual writing commands.
#include "oncelog/store.h"

#include "tests/tools/writes/broker_directory.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

TEST_F(BrokerDirectory, CompactRefusesATopicWithTheDeletePolicy) {
  EXPECT_TRUE(mentions(refused("compact data/payments-0"), "cleanup.policy"));
  run("compact data/payments-0 --force");
  run("compact data/__consumer_offsets-0");
}

TEST_F(BrokerDirectory, CompactDeletesKeylessRecordsOnlyIfForced) {
  run("produce own/t-0 <lines");

  EXPECT_TRUE(mentions(refused("compact own/t-0"), "2 records without a key"));
  EXPECT_TRUE(mentions(run("compact own/t-0 --force"), "deleted 2 records without a key"));
  EXPECT_EQ(run("consume own/t-0"), "");
}

TEST_F(BrokerDirectory, CompactFollowsTheTopicsMinimumLag) {
  run("produce own/t-0 --key-separator = <lines");
  put("own/oncelog.topics",
      R"({"version":1,"topics":[{"name":"t","partitions":1,"config":)"
      R"({"cleanup.policy":"compact","min.compaction.lag.ms":"86400000"}}]})");

  run("compact own/t-0");

  EXPECT_EQ(run("consume own/t-0"), "1\n2\n");
}

TEST_F(BrokerDirectory, AnUnreplicatedRecordDoesNotReplaceACommittedOne) {
  run("produce own/t-0 --key-separator = --batch-records 1 <lines");
  const std::string checkpoint = "0\n1\nt 0 1\n";
  put("own/replication-offset-checkpoint", checkpoint);

  EXPECT_TRUE(mentions(run("compact own/t-0"), "high watermark 1"));
  EXPECT_TRUE(mentions(run("produce own/t-0 <lines"), "high watermark 1"));
  refused("delete-records own/t-0 2");

  EXPECT_EQ(run_program("consume own/t-0").out, "1\n");
  EXPECT_EQ(contents("own/replication-offset-checkpoint"), checkpoint);
}

TEST_F(BrokerDirectory, CompactAndDeleteRecordsFreeLargeSegmentsAtOnce) {
  std::string lines;
  for (int i = 0; i < 40; ++i)
    lines += text("{}={}\n", i % 20, std::string(500'000, 'v'));
  put("lines", lines);
  run("produce own/t-0 --key-separator = --durability written <lines");

  for (const char* const command : {"compact own/t-0", "delete-records own/t-0 40"}) {
    run(command);
    for (const auto& file : fs::directory_iterator("own/t-0")) {
      EXPECT_NE(file.path().extension(), ".deleted") << command;
    }
  }
}

TEST_F(BrokerDirectory, AbortTxnRefusesATransactionThatTheCoordinatorHoldsOpen) {
  EXPECT_TRUE(mentions(refused("abort-txn data/hanging-0 1"), "transactional id unfinished"));
  refused("abort-txn data/hanging-0 1 --commit");

  run("move data/__transaction_state-1 disk2");
  refused("abort-txn data/hanging-0 1 --log-dirs data,disk2");
  refused("abort-txn data/hanging-0 1");
  EXPECT_TRUE(mentions(run("abort-txn data/hanging-0 1 --log-dirs data"), "no coordinator state"));
}

TEST_F(BrokerDirectory, AbortTxnRefusesIfTheCoordinatorsLogIsCorrupt) {
  corrupt("__transaction_state-1", 2);

  EXPECT_TRUE(mentions(refused("abort-txn data/hanging-0 1"), "cannot check"));
}

TEST_F(BrokerDirectory, TruncationNamesATransactionWhoseMarkerIsCorrupt) {
  corrupt("payments-0", 2);

  for (const char* const command :
       {"recover --on-damage cut --dry-run", "repair --cut --dry-run", "repair --cut"}) {
    const std::string output = run(text("{} data/payments-0", command));
    EXPECT_TRUE(mentions(output, "(transactional id payer) from offset 6"));
    EXPECT_TRUE(mentions(output, "payments-0 6`"));
  }

  EXPECT_TRUE(mentions(contents(kMarker), R"("brokerEpoch":-1)"));
  EXPECT_TRUE(mentions(run("abort-txn data/payments-0 6"), "last stable offset 8"));
  run("verify data/payments-0");
}

TEST_F(BrokerDirectory, ARemovedCommitMarkerCanBeReplaced) {
  run("produce data/t-0 --force --transaction --batch-records 1 <lines");
  constexpr std::size_t kMarkerBytes = 78;
  corrupt("t-0", kMarkerBytes + 2);

  const std::string output = run("repair data/t-0 --cut");

  EXPECT_TRUE(mentions(output, "removed offsets 1 to 2, with 1 readable transaction marker\n"));
  EXPECT_TRUE(mentions(output, "t-0 0 --commit`"));
  run("abort-txn data/t-0 0 --commit");
  EXPECT_EQ(run("consume data/t-0 --read-committed"), "a=1\n");
}

TEST_F(BrokerDirectory, TruncationLowersTheCleanerCheckpoint) {
  corrupt("profiles-0", 2);

  run("repair data/profiles-0 --cut");

  EXPECT_FALSE(mentions(contents("data/cleaner-offset-checkpoint"), "profiles 0 49"));
}

TEST_F(BrokerDirectory, RepairRebuildsTheActiveSegmentsIndexesAsKafkaWroteThem) {
  const Tree before = tree();
  fs::remove(first_file("payments-0", "index"));
  fs::remove(first_file("payments-0", "timeindex"));

  run("repair data/payments-0");

  EXPECT_EQ(differences(before, tree()), "data/oncelog.format ");
}

TEST_F(BrokerDirectory, AfterRepairVerifyPassesOrANextStepIsNamed) {
  fs::copy("data", "original", fs::copy_options::recursive);
  for (const auto& file : fs::directory_iterator("original/profiles-0")) {
    for (const std::string fault : {"deleted", "", "bytes that belong to no format"}) {
      const fs::path path = "data/profiles-0" / file.path().filename();
      SCOPED_TRACE(text("{}: {}", path.string(), fault));
      fs::remove_all("data");
      fs::copy("original", "data", fs::copy_options::recursive);
      put(path, fault);
      if (fault == "deleted") fs::remove(path);

      const int predicted = run_program("repair data/profiles-0 --dry-run").exit_code;
      const std::string output = run("repair data/profiles-0", predicted);

      run("verify data/profiles-0", predicted);
      if (predicted == 0) continue;
      const bool is_id = path.filename() == "partition.metadata";
      EXPECT_TRUE(mentions(output, is_id ? "--topic-id" : "--cut"));
      run(text("repair data/profiles-0 {}", is_id ? "--topic-id AAECAwQFBgcICQoLDA0ODw" : "--cut"));
      run("verify data/profiles-0");
    }
  }
}

TEST_F(BrokerDirectory, AnInvalidCheckpointFileIsSavedBeforeItIsReplaced) {
  const std::string invalid = "0\n2\norders 0 2\npayments zero 1\n";
  put("data/log-start-offset-checkpoint", invalid);

  EXPECT_TRUE(mentions(run("delete-records data/payments-0 2"), "log-start-offset-checkpoint"));

  EXPECT_EQ(contents("data/oncelog-damaged-log-start-offset-checkpoint"), invalid);
}

TEST_F(BrokerDirectory, AReplacedFileKeepsItsOwnMode) {
  const std::string path = "data/replication-offset-checkpoint";
  ASSERT_EQ(::chmod(path.c_str(), 0604), 0);

  run("produce data/orders-0 <lines");

  EXPECT_TRUE(mentions(contents(path), "orders 0 8\n"));
  EXPECT_TRUE(mentions(ownership(path), " 604"));
}

TEST_F(BrokerDirectory, MoveGivesANewDataDirectoryTheBrokersNodeId) {
  run("move data/orders-0 disk2");

  EXPECT_TRUE(mentions(contents("disk2/meta.properties"), "node.id=1"));
  const std::string meta = contents("disk2/meta.properties");
  const std::size_t id = meta.find("directory.id=");
  ASSERT_NE(id, std::string::npos);
  EXPECT_EQ(contents("data/meta.properties").find(meta.substr(id, 35)), std::string::npos);
}

TEST_F(BrokerDirectory, AnUnrecoveredFutureReplicaPreventsTheCleanMarker) {
  fs::remove(kMarker);
  const std::string future = text("data/old-0.{:032}-future", 1);
  fs::copy("data/orders-0", future);

  run("recover data");
  EXPECT_FALSE(fs::exists(kMarker));
  fs::remove_all(future);
  run("recover data");
  EXPECT_TRUE(mentions(contents(kMarker), R"("brokerEpoch":-1)"));
}

TEST_F(BrokerDirectory, AStoreKeepsTheBrokerEpochUntilRecordsAreLost) {
  const std::string marker = contents(kMarker);
  const auto marker_after = [&](const auto& work) {
    put(kMarker, marker);
    const auto store = Store::open({.data_dirs = {"data"}, .background = false}).value();
    EXPECT_TRUE(work(*store, *store->open_log({"orders", 0}, {}).value()).ok());
    EXPECT_TRUE(store->close().ok());
    return contents(kMarker);
  };
  const std::string no_epoch = R"({"version":0,"brokerEpoch":-1})";

  EXPECT_EQ(marker_after([](Store&, Log& log) { return log.roll(); }), marker);
  EXPECT_EQ(marker_after([](Store&, Log& log) { return log.truncate(4); }), no_epoch);
  EXPECT_EQ(marker_after([](Store& store, Log&) {
              return store.delete_log({"payments", 0});
            }),
            no_epoch);
}

using OperatorMistakes = BrokerDirectory;

TEST_F(OperatorMistakes, CheckpointReportsMissingRecords) {
  run("produce own/t-0 <lines");
  std::filesystem::resize_file("own/t-0/00000000000000000000.log", 0);
  EXPECT_TRUE(mentions(run("checkpoint own copy", 1), "the copy is incomplete"));
  std::filesystem::resize_file(first_file("orders-0"), 0);
  EXPECT_TRUE(mentions(run("checkpoint data/orders-0 one --json", 1), "the copy is incomplete"));
}

TEST_F(OperatorMistakes, CheckpointContinuesAfterACorruptPartition) {
  run("produce data/a-0 --force <lines");
  corrupt("a-0", 2);
  EXPECT_TRUE(mentions(run("checkpoint data copy", 1), "incomplete; left out a-0"));
  EXPECT_EQ(contents("copy/meta.properties"), contents("data/meta.properties"));
  run("compare data/orders-0 copy/orders-0");
}

TEST_F(OperatorMistakes, DestinationMustBeOutsideTheDataDirectory) {
  std::filesystem::create_directory_symlink("data/payments-0", "link");
  for (const char* const to : {"data/payments-0", "data/disk2", "link/new"}) {
    EXPECT_TRUE(mentions(refused(text("move data/orders-0 {}", to)), "must be outside"));
    EXPECT_TRUE(mentions(run(text("checkpoint data {}", to), 2), "must be outside"));
  }
  run("move data/orders-0 data2");
}

TEST_F(OperatorMistakes, FileExportChecksRetention) {
  const std::string command = "migrate data --to-files out --skip-undecided --topic-config ";
  EXPECT_TRUE(mentions(refused(command + "retention.ms=1"), "would delete"));
  EXPECT_TRUE(mentions(refused(command + "retention.bytes=1"), "would delete"));
  EXPECT_TRUE(mentions(refused(command + "retention.ms=abc"), "invalid value"));
}

TEST_F(OperatorMistakes, InternalTopicsNeedForce) {
  for (const char* const command : {"produce data/__consumer_offsets-0 <lines",
                                    "delete-records data/__transaction_state-1 0"}) {
    EXPECT_TRUE(mentions(refused(command), "internal topic"));
    run(text("{} --force", command));
  }
}

TEST_F(OperatorMistakes, ProduceChecksTheTopic) {
  EXPECT_TRUE(mentions(refused("produce data/profiles-0 <lines"), "compacted"));
  put("mixed", "a=1\nb\n");
  EXPECT_TRUE(mentions(run("produce data/profiles-0 --key-separator = <mixed", 2), "line 2"));
  run("produce data/profiles-0 --force <lines");
  EXPECT_TRUE(mentions(refused("produce data/orders-9 <lines"), "Kafka would discard"));
  EXPECT_TRUE(mentions(run("produce data/orders-9 --force <lines"), "may ignore partition 9"));
}

TEST_F(OperatorMistakes, BrokenPartitionLinkIsAnError) {
  std::filesystem::create_directory_symlink("unmounted", "data/gone-0");
  EXPECT_TRUE(mentions(run("recover data", 2), "gone-0"));
  EXPECT_TRUE(mentions(run("repair data", 2), "gone-0"));
}

TEST_F(OperatorMistakes, DeleteRecordsNamesTheOffsetOnce) {
  EXPECT_FALSE(mentions(refused("delete-records data/orders-0 70000"), ", offset 70000"));
}

}  // namespace
}  // namespace oncelog::tools
