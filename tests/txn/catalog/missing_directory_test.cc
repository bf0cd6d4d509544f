// Data directories that are unmounted, left out, mixed up, changed by hand or retired.
#include <span>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"
#include "oncelog/producer.h"
#include "oncelog/recorded_loss.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/catalog/two_directories.h"
#include "tests/txn/copy/complete_backup.h"

namespace oncelog::testing {
namespace {

using MissingDirectory = TwoDirectories;

void write_text(SimMachine& machine, const std::string& path, const std::string& text) {
  ASSERT_OK(machine.disk().write_file(path, std::as_bytes(std::span(text))));
}

/// Creates a log with one record. The suffix of a deletion makes the names of such logs equal.
TopicPartition add_long_named_log(SimMachine& machine, char last, const std::string& data_dir) {
  TopicPartition name{std::string(240, 'x') + last, 0};
  must_append(*machine.store().open_log(name).value(), make_batch({}));
  EXPECT_OK(machine.store().move_log(name, data_dir));
  return name;
}

TEST_F(MissingDirectory, AnEmptyMountPointTakesItsLogsOfflineAndStaysEmpty) {
  unmount("/b");

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_TRUE(lists_log(machine_, kFarLog));
  EXPECT_ERROR(ErrorCode::kIo, store().open_log(kFarLog, {}));
  EXPECT_ERROR(ErrorCode::kIo, store().delete_log(kFarLog));
  EXPECT_ERROR(ErrorCode::kIo, store().open_log({"new", 0}, {}));
  EXPECT_EQ(store().data_dirs().back().state, DataDirSummary::State::kFailed);
  EXPECT_EQ(machine_.events().front().kind, StoreEvent::Kind::kDirectoryFailed);
  EXPECT_EQ(log_end_of(machine_, kNearLog), 2);
  ASSERT_OK(store().close());
  mount("/b");
  ASSERT_OK(machine_.start({"/b", "/a"}));
  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
}

TEST_F(MissingDirectory, APathThatNoLongerExistsIsNotCreated) {
  machine_.kill();
  machine_.rename("/a", "/elsewhere");

  ASSERT_OK(machine_.start({"/b/.././a//", "/b"}));

  EXPECT_ERROR(ErrorCode::kIo, store().open_log(kNearLog, {}));
  EXPECT_ERROR(ErrorCode::kNotFound, machine_.io().files().stat("/a"));
}

TEST_F(MissingDirectory, ADiskIsRecognisedAtAnotherPath) {
  machine_.kill();
  machine_.rename("/b", "/c");

  ASSERT_OK(machine_.start({"/c", "/a"}));

  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
  EXPECT_EQ(store().notes(), std::vector<std::string>{});
  EXPECT_EQ(store().data_dirs().size(), 2U);
}

TEST_F(MissingDirectory, TheLogsOfADirectoryThatIsLeftOutAreOfflineAndOthersCanBeCreated) {
  ASSERT_OK(machine_.start({"/a"}));

  EXPECT_ERROR(ErrorCode::kIo, store().open_log(kFarLog, {}));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, store().create_logs({{kFarLog}}).front().log);
  EXPECT_EQ(store().data_dirs().back().path, "/b");
  EXPECT_EQ(log_end_of(machine_, {"new", 0}), 0);
  ASSERT_OK(machine_.start({"/a", "/b"}));
  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
}

TEST_F(MissingDirectory, ADrainedDirectoryCanBeLeftOutWithoutAWarning) {
  ASSERT_OK(store().move_log(kFarLog, "/a"));

  ASSERT_OK(machine_.start({"/a"}));

  EXPECT_EQ(store().notes(), std::vector<std::string>{});
  EXPECT_EQ(store().data_dirs().size(), 1U);
  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
}

TEST_F(MissingDirectory, ALogDeletedInItsAbsenceIsSetAsideWhenItReturns) {
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_OK(store().delete_log(kFarLog));
  ASSERT_EQ(log_end_of(machine_, kFarLog), 0);
  append_to(kFarLog);
  machine_.lose_power();

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_EQ(log_end_of(machine_, kFarLog), 1);
  EXPECT_EQ(machine_.paths_with("-stray/00000000000000000000.log").size(), 1U);
}

TEST_F(MissingDirectory, ALogDeletedInItsAbsenceDoesNotReplaceASuccessorThatWasRemovedByHand) {
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_OK(store().delete_log(kFarLog));
  ASSERT_EQ(log_end_of(machine_, kFarLog), 0);
  machine_.kill();
  machine_.rename("/a/far-0", "/far-0");

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_FALSE(lists_log(machine_, kFarLog));
}

TEST_F(MissingDirectory, ALogDeletedInItsAbsenceStaysDeletedIfItReturnsWithoutItsCatalog) {
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_OK(store().delete_log(kFarLog));
  ASSERT_OK(machine_.disk().remove_file("/b/oncelog.catalog"));

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_FALSE(lists_log(machine_, kFarLog));
}

TEST_F(MissingDirectory, ALogRestoredInItsAbsenceRemainsTheLogWhenItReturns) {
  ASSERT_OK(store().close());
  machine_.kill();
  ASSERT_OK(copy_partition_directory(machine_.io(), "/b/far-0", "/a"));
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_EQ(log_end_of(machine_, kFarLog), 2);
  append_to(kFarLog);

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_EQ(log_end_of(machine_, kFarLog), 3);
}

TEST_F(MissingDirectory, ADirectoryWithLogsThatTheOthersDoNotKnowCannotBeRetired) {
  ASSERT_OK(store().delete_log(kFarLog));
  ASSERT_OK(machine_.start({"/b"}));
  ASSERT_EQ(log_end_of(machine_, {"new", 0}), 0);

  ASSERT_OK(machine_.start({"/a"}));

  EXPECT_ERROR(ErrorCode::kPolicyViolation, store().retire_data_dir("/b"));
}

TEST_F(MissingDirectory, ACreationIsKnownToTheOtherDirectoryOnceItSucceeds) {
  const TopicPartition name{"new", 0};
  ASSERT_OK(store().create_logs({{name}}).front().log);
  machine_.lose_power();

  ASSERT_OK(machine_.start({"/b"}));

  EXPECT_ERROR(ErrorCode::kIo, store().open_log(name, {}));
}

TEST_F(MissingDirectory, ACrashWhileADirectoryJoinsDoesNotMakeItMissing) {
  ASSERT_OK(store().close());
  machine_.kill();
  const auto join = [&] {
    StoreOptions options = machine_.options();
    options.data_dirs = {"/c", "/a", "/b"};
    options.io = std::shared_ptr<Io>(std::shared_ptr<Io>(), &machine_.io());
    ASSERT_OK(Store::open(options));
  };

  machine_.for_each_crash_state(join, [](SimMachine& crashed) {
    ASSERT_OK(crashed.start({"/a", "/b", "/c"}));
    EXPECT_EQ(log_end_of(crashed, kFarLog), 2);
    EXPECT_EQ(log_end_of(crashed, {"new", 0}), 0);
  });
}

TEST_F(MissingDirectory, RetiringItFreesItsNamesAndItsPath) {
  unmount("/b");
  ASSERT_OK(machine_.start({"/a", "/b"}));

  ASSERT_OK(store().retire_data_dir("/b"));

  EXPECT_FALSE(lists_log(machine_, kFarLog));
  EXPECT_EQ(log_end_of(machine_, kFarLog), 0);
  machine_.lose_power();
  ASSERT_OK(machine_.start({"/a", "/b"}));
  EXPECT_EQ(store().data_dirs().back().state, DataDirSummary::State::kUsable);
  EXPECT_ERROR(ErrorCode::kInvalidArgument, machine_.start({"/a", "/b", "/b.disk"}));
}

TEST_F(MissingDirectory, OnlyALostDirectoryCanBeRetired) {
  EXPECT_ERROR(ErrorCode::kNotFound, store().retire_data_dir("/b"));
  ASSERT_OK(machine_.start({"/a"}));

  EXPECT_ERROR(ErrorCode::kPolicyViolation, store().retire_data_dir("/b"));
  EXPECT_ERROR(ErrorCode::kNotFound, store().retire_data_dir("/typo"));
  EXPECT_TRUE(lists_log(machine_, kFarLog));
}

TEST_F(MissingDirectory, ACommitWaitsForItsLogsUntilItIsRetired) {
  auto coordinator = TransactionCoordinator::open(machine_.shared_store(), {.partitions = 1});
  auto producer = Producer::open({machine_.shared_store(), *coordinator},
                                 {.transactional_id = "tx", .delivery_timeout_ms = 0});
  ASSERT_OK((*producer)->begin());
  ASSERT_OK((*producer)->send(kFarLog, {.value = "v"}));
  ASSERT_OK((*producer)->flush());
  ASSERT_OK((*store().find_log(kFarLog))->close());
  EXPECT_ERROR(ErrorCode::kConcurrentTransactions, (*producer)->commit());
  unmount("/b");
  ASSERT_OK(machine_.start({"/a"}));
  const auto successor = TransactionCoordinator::open(machine_.shared_store(), {.partitions = 1});
  ASSERT_OK(successor);
  EXPECT_EQ((*successor)->describe("tx")->state, TransactionState::kPrepareCommit);

  ASSERT_OK(store().retire_data_dir("/b"));
  machine_.run_until_idle();

  EXPECT_EQ((*successor)->describe("tx")->state, TransactionState::kCompleteCommit);
}

TEST_F(MissingDirectory, ARetirementThatWasReportedSurvivesAPowerLoss) {
  machine_.kill();
  machine_.rename("/b", "/elsewhere");
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsyncDir}));
  ASSERT_FALSE(store().retire_data_dir("/b").ok());
  EXPECT_ERROR(ErrorCode::kInvalidArgument, machine_.start({"/a", "/elsewhere"}));

  machine_.lose_power();

  ASSERT_OK(machine_.start({"/a"}));
  EXPECT_FALSE(lists_log(machine_, kFarLog));
}

TEST_F(MissingDirectory, APartitionMovedOrRemovedByHandIsAccepted) {
  ASSERT_OK(store().close());
  machine_.kill();
  machine_.rename("/b/far-0", "/a/far-0");
  machine_.rename("/a/near-0", "/near-0");

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
  EXPECT_FALSE(lists_log(machine_, kNearLog));
  EXPECT_EQ(store().notes().size(), 2U);
}

TEST_F(MissingDirectory, ABackupDoesNotMissAPartitionThatWasMovedByHand) {
  ASSERT_OK(store().close());
  machine_.kill();
  machine_.rename("/b/far-0", "/a/far-0");
  ASSERT_OK(machine_.start({"/a", "/b"}));
  ASSERT_EQ(log_end_of(machine_, {"new", 0}), 0);
  ASSERT_OK(store().close());

  EXPECT_OK(back_up_completely(machine_.io(), "/b", "/backup"));
}

TEST_F(MissingDirectory, ADeletedLogIsNotTakenForLostIfTheCheckpointsCannotBeWritten) {
  for (const int sys_errno : {EIO, ENOSPC}) {
    ASSERT_OK(store().close());
    machine_.kill();
    machine_.rename("/b/far-0", "/b/far-0." + std::string(32, 'a') + "-delete");
    fail_always(FaultPoint::kWrite, "*recovery-point*", sys_errno);
    ASSERT_OK(machine_.start({"/a", "/b"}));
    EXPECT_TRUE(machine_.paths_with("-delete/0").empty());
    machine_.kill();
    machine_.faults().clear();

    ASSERT_OK(machine_.start({"/b", "/a"}));

    EXPECT_TRUE(machine_.paths_with("-delete").empty());
    ASSERT_EQ(log_end_of(machine_, kFarLog), 0);
    append_to(kFarLog);
  }
}

TEST_F(MissingDirectory, ADeletionSucceedsIfACheckpointThatAMoveByHandHasLeftCannotBeWritten) {
  ASSERT_OK(store().close());
  machine_.kill();
  machine_.rename("/b/far-0", "/a/far-0");
  ASSERT_OK(machine_.start({"/a", "/b"}));
  fail_always(FaultPoint::kWrite, "/b/*recovery-point*");

  EXPECT_OK(store().delete_log(kFarLog));
  EXPECT_TRUE(machine_.paths_with("-delete/0").empty());
  machine_.kill();
  machine_.faults().clear();

  ASSERT_OK(machine_.start({"/a", "/b"}));
  EXPECT_EQ(log_end_of(machine_, kFarLog), 0);
}

TEST_F(MissingDirectory, TheAcceptedLossesOfLongNamesWithOnePrefixAreIndependent) {
  const TopicPartition one = add_long_named_log(machine_, 'a', "/a");
  const TopicPartition other = add_long_named_log(machine_, 'b', "/a");
  ASSERT_OK(store().close());
  machine_.kill();
  machine_.rename("/a/" + to_string(one), "/one");
  machine_.rename("/a/" + to_string(other), "/other");
  ASSERT_OK(machine_.start({"/a", "/b"}));
  for (const TopicPartition& name : {one, other})
    ASSERT_FALSE(store().open_log(name, {}).ok());

  ASSERT_OK(accept_recorded_losses(machine_.io().files(), "/a"));

  EXPECT_EQ(log_end_of(machine_, one), 0);
  EXPECT_EQ(log_end_of(machine_, other), 0);
}

TEST_F(MissingDirectory, TheMarkerOfALongNameCoversOnlyThatLogInEveryDataDirectory) {
  const TopicPartition deleted = add_long_named_log(machine_, 'a', "/b");
  const TopicPartition lost = add_long_named_log(machine_, 'b', "/a");
  ASSERT_OK(store().close());
  machine_.kill();
  machine_.rename("/b/" + to_string(deleted), "/a/" + to_string(deleted));
  ASSERT_OK(machine_.start({"/a", "/b"}));
  fail_always(FaultPoint::kWrite, "/b/*recovery-point*", ENOSPC);
  ASSERT_OK(store().delete_log(deleted));
  machine_.kill();
  machine_.faults().clear();
  machine_.rename("/a/" + to_string(lost), "/lost");

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_ERROR(ErrorCode::kDamaged, store().open_log(lost, {}));
  EXPECT_EQ(log_end_of(machine_, deleted), 0);
}

TEST_F(MissingDirectory, AnAcceptedLossDoesNotHideTheLossOfTheNextLog) {
  const auto lose_log = [this](const std::string& to) {
    const std::string directory = (*store().find_log(kFarLog))->directory();
    ASSERT_OK(store().close());
    machine_.kill();
    machine_.rename(directory, to);
    ASSERT_OK(machine_.start({"/a", "/b"}));
    EXPECT_ERROR(ErrorCode::kDamaged, store().open_log(kFarLog, {}));
  };
  lose_log("/first");
  ASSERT_OK(accept_recorded_losses(machine_.io().files(), "/b"));
  ASSERT_EQ(log_end_of(machine_, kFarLog), 0);
  append_to(kFarLog);

  lose_log("/second");
}

TEST_F(MissingDirectory, ARestoreIntoAReplacementDiskLeavesTheOtherLogsOffline) {
  ASSERT_OK(store().move_log(kNearLog, "/b"));
  unmount("/b");
  machine_.rename("/b.disk/far-0", "/b/far-0");

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
  EXPECT_ERROR(ErrorCode::kIo, store().open_log(kNearLog, {}));
  ASSERT_OK(store().retire_data_dir("/b"));
  EXPECT_EQ(log_end_of(machine_, kNearLog), 0);
}

TEST_F(MissingDirectory, ACorruptCatalogIsRefusedUntilItIsDeleted) {
  machine_.kill();
  write_text(machine_, "/b/oncelog.catalog", "oncelog catalog 1\nnonsense\n");

  const Status refused = machine_.start({"/a", "/b"});

  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().path, "/b/oncelog.catalog");
  EXPECT_EQ(refused.error().position, 18);
  ASSERT_OK(machine_.disk().remove_file("/b/oncelog.catalog"));
  ASSERT_OK(machine_.start({"/a", "/b"}));
  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
  EXPECT_EQ(log_end_of(machine_, {"new", 0}), 0);
}

TEST(NodeIdentity, TheDiskOfAnotherNodeIsRefusedAndKeepsItsCleanShutdownMarker) {
  SimMachine machine;
  machine.options().cluster_id = "cluster";
  for (const std::int32_t node : {2, 1}) {
    machine.options().node_id = node;
    ASSERT_OK(machine.start({"/node" + std::to_string(node)}));
    ASSERT_OK(machine.store().close());
  }

  EXPECT_ERROR(ErrorCode::kInvalidArgument, machine.start({"/node1", "/node2", "/new"}));

  EXPECT_EQ(machine.paths_with(".kafka_cleanshutdown").size(), 2U);
  EXPECT_EQ(machine.paths_with("new"), std::vector<std::string>{});
}

TEST(NodeIdentity, AnAddedDirectoryGetsTheIdsOfTheStore) {
  SimMachine machine;
  machine.options().node_id = 7;
  ASSERT_OK(machine.start({"/a"}));
  machine.options().node_id = 0;

  ASSERT_OK(machine.start({"/b", "/a"}));

  ASSERT_OK(machine.start({"/a", "/b"}));
  EXPECT_EQ(machine.store().notes(), std::vector<std::string>{});
}

TEST(NodeIdentity, ADirectoryThatAnOldReleaseAddedWithItsOwnNodeIdOpensWithAWarning) {
  SimMachine machine;
  machine.options().cluster_id = "cluster";
  machine.options().node_id = 7;
  ASSERT_OK(machine.start({"/a"}));
  ASSERT_OK(machine.io().files().make_directory("/b"));
  write_text(machine, "/b/meta.properties", "node.id=0\nversion=1\ncluster.id=cluster\n");
  machine.options().node_id = 0;

  ASSERT_OK(machine.start({"/a", "/b"}));

  ASSERT_EQ(machine.store().notes().size(), 1U);
  EXPECT_NE(machine.store().notes().front().find("node.id 0"), std::string::npos);
}

TEST(NodeIdentity, NoClusterIdIsGeneratedWhileADirectoryIsUnreadable) {
  SimMachine machine;
  ASSERT_OK(machine.start({"/old"}));
  ASSERT_OK(machine.faults().add({.on = FaultPoint::kAny, .file = "/old*", .times = -1}));

  EXPECT_ERROR(ErrorCode::kIo, machine.start({"/old", "/new"}));

  machine.faults().clear();
  EXPECT_OK(machine.start({"/old", "/new"}));
}

}  // namespace
}  // namespace oncelog::testing
