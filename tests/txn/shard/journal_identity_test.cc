// Journal entries reach only the log that wrote them, even if another has its name or topic id.
#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"

#include "tests/txn/shard/sharded_machine.h"

namespace oncelog::testing {
namespace {

ManyLogs create_with_the_same_id(ShardedMachine& machine, const std::string& topic) {
  ManyLogs logs = must_open(machine.store->create_logs({{{topic, 0}, {}, kManyLogsTopicId}}));
  machine.settle();
  return logs;
}

/// Copies t-0 with one record to `backup`, journals two more records and deletes the log.
void back_up_and_delete(ShardedMachine& machine) {
  machine.open(1);
  machine.create(1);
  append_to_all(*machine.store, machine.logs);
  ASSERT_TRUE(machine.logs.at(0)->checkpoint_to("backup").ok());
  append_to_all(*machine.store, machine.logs);
  append_to_all(*machine.store, machine.logs);
  ASSERT_TRUE(machine.store->delete_log({"t", 0}).ok());
}

TEST(JournalIdentity, ALogRecreatedWithItsTopicIdDoesNotGetTheDeletedRecords) {
  for (const bool restarts : {false, true}) {
    ShardedMachine machine;
    machine.open(2);
    machine.create(2);
    append_to_all(*machine.store, machine.logs);
    machine.store->delete_logs(names_in(*machine.store));
    if (restarts) {
      machine.cut_power();
      machine.open(1);
    }

    must_open(machine.store->create_logs(new_logs(2)));
    machine.cut_power();
    machine.open(1);

    machine.expect_records(2, 0);
  }
}

TEST(JournalIdentity, ADeletedLogDoesNotHideTheRecordsOfAnotherTopicWithItsId) {
  ShardedMachine machine;
  machine.open(1);
  append_to_all(*machine.store, create_with_the_same_id(machine, "old"));
  ASSERT_TRUE(machine.store->delete_log({"old", 0}).ok());
  append_to_all(*machine.store, create_with_the_same_id(machine, "new"));

  machine.cut_power();
  machine.open(1);

  machine.expect_records(1, 1);
}

TEST(JournalIdentity, TwoTopicsWithOneIdKeepTheirOwnRecords) {
  for (const std::size_t shards : {1U, 2U}) {
    ShardedMachine machine;
    machine.open(shards);
    append_to_all(*machine.store, create_with_the_same_id(machine, "x"));
    append_to_all(*machine.store, create_with_the_same_id(machine, "y"));

    machine.cut_power();
    machine.open(1);

    machine.expect_records(2, 1);
  }
}

TEST(JournalIdentity, ABackupRestoredIntoAnOpenStoreDoesNotGetTheDeletedRecords) {
  ShardedMachine machine;
  back_up_and_delete(machine);
  ASSERT_TRUE(machine.io->files().rename("backup/t-0", "a/t-0").ok());
  ASSERT_TRUE(machine.store->open_log({"t", 0}, {}).ok());

  machine.cut_power();
  machine.open(1);

  machine.expect_records(1, 1);
}

TEST(JournalIdentity, ACopyIsRefusedUntilTheEntriesOfItsDeletedNamesakeAreGone) {
  ShardedMachine machine;
  back_up_and_delete(machine);
  machine.cut_power();
  machine.boot(1);

  const auto refused = copy_partition_directory(*machine.io, "backup/t-0", "a");

  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(refused.error().path, "a/oncelog.journal");
  machine.open(1);
  ASSERT_TRUE(machine.store->close().ok());
  ASSERT_TRUE(copy_partition_directory(*machine.io, "backup/t-0", "a").ok());
  machine.open(1);
  machine.expect_records(1, 1);
}

TEST(JournalIdentity, EntriesOfOtherLogsDoNotPreventACopy) {
  ShardedMachine machine;
  back_up_and_delete(machine);
  machine.cut_power();
  machine.boot(1);
  ASSERT_TRUE(machine.io->files().rename("backup/t-0", "backup/t-1").ok());

  EXPECT_TRUE(copy_partition_directory(*machine.io, "backup/t-1", "a").ok());
}

}  // namespace
}  // namespace oncelog::testing
