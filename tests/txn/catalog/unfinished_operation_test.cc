// Moves and deletions that fail or crash halfway, and the markers of earlier releases.
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/catalog/two_directories.h"
#include "tests/txn/copy/complete_backup.h"

namespace oncelog::testing {
namespace {

/// Uses each directory alone, appends wherever the log opens, and expects no append to be lost.
void expect_one_log_whichever_disk_is_missing(SimMachine& machine, Offset end) {
  for (const char* const alone : {"/a", "/b", "/a"}) {
    ASSERT_OK(machine.start({alone}));
    const Offset found = log_end_of(machine, kFarLog);
    if (found < 0) continue;
    ASSERT_EQ(found, end) << alone;
    end = must_append(**machine.store().find_log(kFarLog), make_batch({})) + 1;
  }
  ASSERT_OK(machine.start({"/a", "/b"}));
  EXPECT_EQ(log_end_of(machine, kFarLog), end);
  EXPECT_EQ(machine.paths_with("/far-0/partition.metadata").size(), 1U);
}

class UnfinishedOperation : public TwoDirectories {
 protected:
  void move_and_keep_the_source() {
    fail_always(FaultPoint::kRename, "/b/*-delete", ENOSPC);
    ASSERT_OK(store().move_log(kFarLog, "/a"));
    ASSERT_EQ(machine_.paths_with("/far-0/partition.metadata").size(), 2U);
    append_to(kFarLog);
  }
  /// Gives both directories the log, without catalogs.
  void duplicate_as_an_old_release() {
    ASSERT_OK(store().close());
    machine_.kill();
    ASSERT_OK(copy_partition_directory(machine_.io(), "/b/far-0", "/a"));
    for (const char* const path : {"/a/oncelog.catalog", "/b/oncelog.catalog"})
      ASSERT_OK(machine_.disk().remove_file(path));
    const std::string destination = "/a";
    ASSERT_OK(machine_.disk().write_file("/a/far-0/oncelog.moved", {}));
    ASSERT_OK(machine_.disk().write_file("/b/far-0/oncelog.moving",
                                         std::as_bytes(std::span(destination))));
  }
};

TEST_F(UnfinishedOperation, ACrashInAMoveLeavesOneLogWhicheverDiskIsMissing) {
  machine_.for_each_crash_state(
      [&] { ASSERT_OK(store().move_log(kFarLog, "/a")); },
      [](SimMachine& crashed) { expect_one_log_whichever_disk_is_missing(crashed, 2); });
}

TEST_F(UnfinishedOperation, ADeletionInADirectoryWithoutACatalogDoesNotLookLikeAMissingDisk) {
  ASSERT_OK(store().close());
  for (const char* const path : {"/a/oncelog.catalog", "/b/oncelog.catalog"})
    ASSERT_OK(machine_.disk().remove_file(path));
  fail_always(FaultPoint::kCreate, "/b/oncelog.tmp.oncelog.catalog");
  ASSERT_OK(machine_.start({"/a", "/b"}));
  ASSERT_EQ(machine_.paths_with("oncelog.catalog").size(), 1U);
  machine_.faults().clear();

  machine_.for_each_crash_state([&] { ASSERT_OK(store().delete_log(kFarLog)); },
                                [](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/a", "/b"}));
                                  if (!lists_log(crashed, kFarLog)) return;
                                  EXPECT_EQ(log_end_of(crashed, kFarLog), 2);
                                });
}

TEST_F(UnfinishedOperation, ErrorsInAMoveLeaveOneLogWhicheverDiskIsMissing) {
  ASSERT_OK(store().close());
  for (const int sys_errno : {EIO, ENOSPC, EMFILE}) {
    for (const std::int64_t times : {1, 3}) {
      for (std::int64_t nth = 1, hits = 1; hits > 0 && !HasFailure(); ++nth) {
        SCOPED_TRACE(::testing::Message() << sys_errno << " at " << nth << ", times " << times);
        SimMachine machine(machine_.disk().clone());
        ASSERT_OK(machine.start({"/a", "/b"}));
        const std::shared_ptr<Log> log = machine.store().open_log(kFarLog, {}).value();
        ASSERT_OK(machine.faults().add(
            {.on = FaultPoint::kChange, .nth = nth, .times = times, .sys_errno = sys_errno}));

        static_cast<void>(machine.store().move_log(kFarLog, "/a"));

        hits = static_cast<std::int64_t>(machine.faults().hits());
        machine.faults().clear();
        const Offset end = log->append(make_batch({})).ok() ? 3 : 2;
        machine.lose_power(PowerCut::kSubset, static_cast<std::uint64_t>(nth));
        expect_one_log_whichever_disk_is_missing(machine, end);
      }
    }
  }
}

TEST_F(UnfinishedOperation, TheSourceOfAMoveDoesNotPreventMovingBack) {
  move_and_keep_the_source();
  EXPECT_ERROR(ErrorCode::kDiskFull, store().move_log(kFarLog, "/b"));
  machine_.faults().clear();

  ASSERT_OK(store().move_log(kFarLog, "/b"));

  ASSERT_OK(machine_.start({"/a", "/b"}));
  EXPECT_EQ(log_end_of(machine_, kFarLog), 3);
}

TEST_F(UnfinishedOperation, TheSourceOfAMoveDoesNotOutliveTheLogsDeletion) {
  move_and_keep_the_source();

  machine_.for_each_crash_state([&] { ASSERT_OK(store().delete_log(kFarLog)); },
                                [](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/b", "/a"}));
                                  const bool exists = lists_log(crashed, kFarLog);
                                  EXPECT_EQ(log_end_of(crashed, kFarLog), exists ? 3 : 0);
                                });

  ASSERT_OK(machine_.start({"/a", "/b"}));
  EXPECT_FALSE(lists_log(machine_, kFarLog));
}

TEST_F(UnfinishedOperation, TheSourceOfAMoveIsTheLogIfAnOperatorKeptOnlyThat) {
  move_and_keep_the_source();
  machine_.kill();
  machine_.rename("/a/far-0", "/far-0");

  ASSERT_OK(machine_.start({"/a", "/b"}));

  EXPECT_EQ(log_end_of(machine_, kFarLog), 2);
  EXPECT_EQ(store().notes(), std::vector<std::string>{"/a/far-0: now found in /b"});
}

TEST_F(UnfinishedOperation, ARestoreAfterACrashInADeletionIsKept) {
  ASSERT_OK(copy_partition_directory(machine_.io(), "/b/far-0", "/backup"));

  machine_.for_each_crash_state([&] { ASSERT_OK(store().delete_log(kFarLog)); },
                                [](SimMachine& crashed) {
                                  if (crashed.paths_with("b/far-0/").empty())
                                    crashed.rename("/backup/far-0", "/b/far-0");
                                  ASSERT_OK(crashed.start({"/a", "/b"}));
                                  EXPECT_EQ(log_end_of(crashed, kFarLog), 2);
                                });
}

TEST_F(UnfinishedOperation, ACrashInADeletionDoesNotMakeBackupsReportALostPartition) {
  ASSERT_OK(store().open_log({"other", 0}, {}));
  ASSERT_OK(store().close());
  ASSERT_OK(machine_.start({"/a", "/b"}));

  machine_.for_each_crash_state([&] { ASSERT_OK(store().delete_log(kNearLog)); },
                                [](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/a", "/b"}));
                                  EXPECT_OK(back_up_completely(crashed.io(), "/a", "/backup"));
                                });
}

TEST_F(UnfinishedOperation, ACommitWaitsUntilADeletionIsDurable) {
  const auto coordinator =
      TransactionCoordinator::open(machine_.shared_store(), {.partitions = 1}).value();
  const TransactionalProducer producer{"tx", coordinator->init_producer({"tx"}).value()};
  ASSERT_OK(coordinator->add_partitions(producer, std::vector{kFarLog}));
  fail_always(FaultPoint::kFsyncDir, "/b");
  EXPECT_ERROR(ErrorCode::kIo, store().delete_log(kFarLog));

  ASSERT_OK(coordinator->end(producer, {.commit = true}));
  machine_.run_until_idle();

  EXPECT_EQ(coordinator->describe("tx")->state, TransactionState::kPrepareCommit);
  machine_.faults().clear();
  EXPECT_ERROR(ErrorCode::kNotFound, store().delete_log(kFarLog));
  machine_.run_until_idle();
  EXPECT_EQ(coordinator->describe("tx")->state, TransactionState::kCompleteCommit);
}

TEST_F(UnfinishedOperation, AMoveThatAnOldReleaseCommittedIsFinished) {
  duplicate_as_an_old_release();

  ASSERT_OK(machine_.start({"/b", "/a"}));

  EXPECT_EQ(store().open_log(kFarLog, {}).value()->directory(), "/a/far-0");
  EXPECT_EQ(machine_.paths_with("-stray/oncelog.moving").size(), 1U);
}

TEST_F(UnfinishedOperation, TheSourceThatAnOldReleaseMarkedIsOfflineWithoutItsDestination) {
  duplicate_as_an_old_release();

  ASSERT_OK(machine_.start({"/b"}));

  EXPECT_ERROR(ErrorCode::kIo, store().open_log(kFarLog, {}));
}

}  // namespace
}  // namespace oncelog::testing
