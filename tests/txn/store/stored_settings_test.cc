// Settings are stored with a log, and an open without settings uses them.
#include <algorithm>
#include <cerrno>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

const TopicPartition kTable{"table", 0};
const std::string kTableSettings = "/data/table-0/oncelog.settings";

LogOptions table_options(std::int64_t segment_bytes = 4096) {
  return {.segment_bytes = segment_bytes, .cleanup_delete = false, .cleanup_compact = true};
}

Buffer keyed_batch() {
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = kNow - 30 * 86'400'000LL, .key = "k", .value = "v"});
  return std::move(batch).finish();
}

class StoredSettings : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(machine_.start({"/data"})); }
  void restart() {
    machine_.lose_power();
    ASSERT_OK(machine_.start({"/data"}));
  }
  std::shared_ptr<Log> create() {
    return machine_.store().open_log(kTable, table_options()).value();
  }
  std::int64_t stored_segment_bytes() {
    return machine_.store().stored_options(kTable).value().segment_bytes;
  }
  std::ptrdiff_t warnings_with(const std::string& part) {
    machine_.run_until_idle();
    return std::ranges::count_if(machine_.events(), [&](const StoreEvent& event) {
      return event.kind == StoreEvent::Kind::kWarning && event.message.contains(part);
    });
  }

  SimMachine machine_;
};

TEST_F(StoredSettings, ACompactedLogThatIsOpenedWithoutThemKeepsItsRecords) {
  must_append(*create(), keyed_batch());
  using Open = std::function<std::shared_ptr<Log>(Store&)>;
  for (const Open& open : std::initializer_list<Open>{
           [](Store& store) { return store.open_log(kTable).value(); },
           [](Store& store) { return store.open_log(kTable, {}).value(); },
           [](Store& store) { return store.open_logs(nullptr).at(0).log.value(); }}) {
    restart();
    const std::shared_ptr<Log> log = open(machine_.store());
    EXPECT_EQ(log->apply_retention().value(), 0U);
    EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), Offsets{0});
  }
}

TEST_F(StoredSettings, ThoseOfAPartitionOnAnotherFileSystemSurviveAPowerLoss) {
  ASSERT_OK(create()->close());
  ASSERT_OK(machine_.disk().split_file_system("/data/table-0"));
  restart();

  ASSERT_OK(machine_.store().open_logs_with({.config = {{"segment.bytes", "999"}}}).at(0).log);
  restart();

  EXPECT_EQ(stored_segment_bytes(), 999);
}

TEST_F(StoredSettings, EveryStoredOptionComesBack) {
  LogOptions options;
  options.cleanup_compact = true;
  options.compression = Codec::kZstd;
  options.compression_level = -3;
  options.timestamp_type = TimestampType::kLogAppendTime;
  options.producers_max = 77;
  options.min_cleanable_dirty_ratio = 0.1;
  options.retention_bytes = 123'456'789'012;
  ASSERT_OK(machine_.store().open_log(kTable, options));
  restart();

  const LogOptions found = machine_.store().open_log(kTable).value()->options();

  EXPECT_TRUE(found.cleanup_compact && found.cleanup_delete);
  EXPECT_EQ(found.compression, Codec::kZstd);
  EXPECT_EQ(found.compression_level, -3);
  EXPECT_EQ(found.timestamp_type, TimestampType::kLogAppendTime);
  EXPECT_EQ(found.producers_max, 77U);
  EXPECT_EQ(found.min_cleanable_dirty_ratio, 0.1);
  EXPECT_EQ(found.retention_bytes, 123'456'789'012);
}

TEST_F(StoredSettings, AFileInTheDocumentedFormatIsRead) {
  ASSERT_OK(create()->close());
  const std::string_view file =
      "version=1\ncleanup.policy=compact\nretention.ms=5\ncrc32c=362824664\n";
  ASSERT_OK(machine_.disk().write_file(kTableSettings, std::as_bytes(std::span(file))));

  const LogOptions found = machine_.store().stored_options(kTable).value();

  EXPECT_TRUE(found.cleanup_compact && !found.cleanup_delete);
  EXPECT_EQ(found.retention_ms, 5);
  EXPECT_EQ(found.segment_bytes, LogOptions().segment_bytes);
}

TEST_F(StoredSettings, OptionsThatWeakenSafetyAreNotStored) {
  ASSERT_OK(machine_.store().open_log(
      kTable, {.durability = Durability::kWritten, .on_damage = OnDamage::kCut}));
  restart();

  const LogOptions found = machine_.store().open_log(kTable).value()->options();

  EXPECT_EQ(found.durability, Durability::kDurable);
  EXPECT_EQ(found.on_damage, OnDamage::kFail);
}

TEST_F(StoredSettings, ExplicitOptionsReplaceThemAndWarnIfCompactionIsDropped) {
  create();
  restart();
  EXPECT_FALSE(machine_.store().open_log(kTable, LogOptions{}).value()->options().cleanup_compact);
  EXPECT_EQ(warnings_with("replace the stored cleanup.policy=compact"), 1);
  restart();
  EXPECT_FALSE(machine_.store().stored_options(kTable).value().cleanup_compact);
}

TEST_F(StoredSettings, ExplicitOptionsWarnOfEachShorterRetention) {
  ASSERT_OK(machine_.store().open_log(kTable, {.retention_ms = -1,
                                               .retention_bytes = 900,
                                               .cleanup_compact = true,
                                               .min_compaction_lag_ms = 7,
                                               .delete_retention_ms = 99'000'000}));
  restart();
  ASSERT_OK(machine_.store().open_log(
      kTable, {.retention_ms = 604'800'000, .retention_bytes = 800, .cleanup_compact = true}));
  for (const char* const part :
       {"retention.ms=-1 with 604800000", "retention.bytes=900 with 800",
        "min.compaction.lag.ms=7 with 0", "delete.retention.ms=99000000 with 86400000"}) {
    EXPECT_EQ(warnings_with(part), 1) << part;
  }
}

TEST_F(StoredSettings, ReconfiguringAnOpenLogWarnsOnlyOfAShorterRetention) {
  const auto log = machine_.store().open_log(kTable).value();
  ASSERT_OK(log->set_options({.retention_ms = -1}));
  EXPECT_EQ(warnings_with("replace the stored"), 0);
  ASSERT_OK(log->set_options({.retention_ms = 604'800'000}));
  EXPECT_EQ(warnings_with("retention.ms=-1 with 604800000"), 1);
}

TEST_F(StoredSettings, ExplicitOptionsThatKeepMoreDoNotWarn) {
  ASSERT_OK(machine_.store().open_log(kTable, {.retention_ms = 5, .retention_bytes = 900}));
  restart();
  ASSERT_OK(machine_.store().open_log(kTable, LogOptions{}));
  EXPECT_EQ(warnings_with("replace the stored"), 0);
}

TEST_F(StoredSettings, SurviveAnOpenWithOptionsThatAreNotStored) {
  create();
  restart();
  const OpenLogOptions given{Durability::kWritten, Visibility::kEmbedder, OnDamage::kReadOnly,
                             OnHoledTail::kFail, true};

  const LogOptions found = machine_.store().open_log_with(kTable, given).value()->options();

  EXPECT_EQ(stored_config(found), stored_config(table_options()));
  EXPECT_EQ(found.durability, given.durability);
  EXPECT_EQ(found.visibility, given.visibility);
  EXPECT_EQ(found.on_damage, given.on_damage);
  EXPECT_EQ(found.on_holed_tail, given.on_holed_tail);
  EXPECT_TRUE(found.txn_verification);
}

TEST_F(StoredSettings, ChangeDurablyAndOnlyWhereTheyAreNamed) {
  create();
  ASSERT_OK(machine_.store().open_log_with({"ledger", 0}, {.config = {{"retention.ms", "-1"}}}));
  restart();
  EXPECT_EQ(machine_.store().open_logs_with({.config = {{"segment.bytes", "999"}}}).size(), 2U);
  restart();
  EXPECT_EQ(stored_config(machine_.store().stored_options(kTable).value()),
            stored_config(table_options(999)));
  EXPECT_EQ(stored_config(machine_.store().stored_options({"ledger", 0}).value()),
            stored_config({.segment_bytes = 999, .retention_ms = -1}));
}

TEST_F(StoredSettings, AnInvalidChangeCreatesAndStoresNothing) {
  Store& store = machine_.store();
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               store.open_log_with(kTable, {.config = {{"retention.ms", "730d"}}}));
  EXPECT_ERROR(ErrorCode::kNotFound, store.open_log_with(kTable, {}, IfMissing::kFail));
  ASSERT_OK(store.open_log(kTable, {.min_compaction_lag_ms = 9}).value()->close());
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               store.open_log_with(kTable, {.config = {{"max.compaction.lag.ms", "8"}}}));
  EXPECT_EQ(store.open_log(kTable).value()->options().max_compaction_lag_ms, kUnlimited);
}

TEST_F(StoredSettings, AChangeDoesNotReplaceACorruptFileWithTheDefaults) {
  ASSERT_OK(create()->close());
  ASSERT_OK(machine_.disk().write_file(kTableSettings, {}));
  EXPECT_ERROR(ErrorCode::kDamaged,
               machine_.store().open_log_with(kTable, {.config = {{"segment.ms", "8"}}}));
}

TEST_F(StoredSettings, ABulkOpenStoresThemDurably) {
  for (std::int32_t partition = 0; partition < 20; ++partition)
    ASSERT_OK(machine_.store().open_log({"table", partition}));
  restart();
  machine_.store().open_logs([](const TopicPartition&) { return table_options(999); });
  restart();
  for (std::int32_t partition = 0; partition < 20; ++partition)
    EXPECT_EQ(machine_.store().stored_options({"table", partition}).value().segment_bytes, 999);
}

TEST_F(StoredSettings, NoCrashLeavesANewLogWithoutThem) {
  int found = 0;
  machine_.for_each_crash_state([&] { create(); },
                                [&](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/data"}));
                                  if (crashed.store().logs().empty()) return;
                                  ++found;
                                  const auto log = crashed.store().open_log(kTable);
                                  ASSERT_OK(log);
                                  ASSERT_TRUE((*log)->options().cleanup_compact);
                                });
  EXPECT_GT(found, 0);
}

TEST_F(StoredSettings, AChangeIsAtomicAndDurable) {
  const std::shared_ptr<Log> log = create();
  machine_.for_each_crash_state(
      [&] { ASSERT_OK(log->set_options(table_options(999))); },
      [](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"/data"}));
        const auto stored = crashed.store().stored_options(kTable);
        ASSERT_OK(stored);
        ASSERT_TRUE(stored->segment_bytes == 4096 || stored->segment_bytes == 999);
      });
  restart();
  EXPECT_EQ(stored_segment_bytes(), 999);
}

TEST_F(StoredSettings, AChangeThatCannotBeStoredFailsUnlessTheDiskIsFull) {
  const std::shared_ptr<Log> log = create();
  ASSERT_OK(machine_.faults().add({.file = "*settings*"}));
  EXPECT_ERROR(ErrorCode::kIo, log->set_options(table_options(999)));
  EXPECT_EQ(log->options().segment_bytes, 4096);

  ASSERT_OK(machine_.faults().add({.file = "*settings*", .times = -1, .sys_errno = ENOSPC}));
  EXPECT_OK(log->set_options(table_options(999)));
  EXPECT_EQ(log->options().segment_bytes, 999);
  EXPECT_EQ(warnings_with("could not be stored"), 1);
}

TEST_F(StoredSettings, AnyChangedOrMissingByteIsRefusedUntilSettingsAreGiven) {
  ASSERT_OK(create()->close());
  const std::vector<std::byte> good = machine_.disk().read_file(kTableSettings).value();
  for (std::size_t i = 0; i < good.size(); ++i) {
    std::vector<std::byte> bad = good;
    bad[i] ^= std::byte{1};
    ASSERT_OK(machine_.disk().write_file(kTableSettings, bad));
    EXPECT_ERROR(ErrorCode::kDamaged, machine_.store().stored_options(kTable));
    ASSERT_OK(machine_.disk().write_file(kTableSettings, std::span(good).first(i)));
    EXPECT_ERROR(ErrorCode::kDamaged, machine_.store().stored_options(kTable));
  }
  const auto refused = machine_.store().open_log(kTable);
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().path, kTableSettings);

  create();
  EXPECT_EQ(stored_segment_bytes(), 4096);
}

TEST_F(StoredSettings, ALogWithoutThemGetsNoneUntilSomeAreGiven) {
  ASSERT_OK(create()->close());
  ASSERT_OK(machine_.disk().remove_file(kTableSettings));

  ASSERT_OK(machine_.store().open_log(kTable).value()->close());
  EXPECT_FALSE(read_stored_options(machine_.io().files(), "/data/table-0").value());
  create();
  EXPECT_TRUE(read_stored_options(machine_.io().files(), "/data/table-0").value());
}

TEST_F(StoredSettings, AFailedDirectoryGivesAnErrorAndNotTheDefaults) {
  ASSERT_OK(machine_.start({"/data", "/other"}));
  create();
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().remove_file(kTableSettings));
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kChange, .file = "/data/*", .times = -1, .sys_errno = EROFS}));
  ASSERT_OK(machine_.start({"/data", "/other"}));

  EXPECT_ERROR(ErrorCode::kIo, machine_.store().stored_options(kTable));
}

TEST_F(StoredSettings, AnOfflineToolDoesNotReplaceThem) {
  create();
  machine_.options().maintenance = true;
  restart();
  ASSERT_OK(machine_.store().open_log(kTable, table_options(999)));
  EXPECT_EQ(stored_segment_bytes(), 4096);
}

TEST_F(StoredSettings, TheyFollowABackupAndAMove) {
  ASSERT_OK(machine_.start({"/data", "/other"}));
  const std::shared_ptr<Log> log = create();
  must_append(*log, keyed_batch());
  ASSERT_OK(log->checkpoint_to("/backup"));
  const bool is_in_first = log->directory().starts_with("/data");
  ASSERT_OK(machine_.store().move_log(kTable, is_in_first ? "/other" : "/data"));
  machine_.lose_power();

  ASSERT_OK(machine_.start({"/data", "/other"}));
  EXPECT_EQ(stored_segment_bytes(), 4096);
  ASSERT_OK(machine_.start({"/backup"}));
  EXPECT_EQ(stored_segment_bytes(), 4096);
}

TEST(MustExist, CreatesNeitherAStoreNorALog) {
  SimMachine machine;
  machine.options().must_exist = true;
  EXPECT_ERROR(ErrorCode::kNotFound, machine.start({"/typo"}));
  EXPECT_TRUE(machine.paths_with("typo").empty());

  machine.options().must_exist = false;
  ASSERT_OK(machine.start({"/data"}));
  ASSERT_OK(machine.store().open_log(kTable));
  machine.options().must_exist = true;
  ASSERT_OK(machine.start({"/data"}));
  EXPECT_OK(machine.store().open_log(kTable, IfMissing::kFail));
  EXPECT_ERROR(ErrorCode::kNotFound, machine.store().open_log({"typo", 0}, IfMissing::kFail));
  EXPECT_ERROR(ErrorCode::kNotFound,
               machine.store().open_log({"typo", 0}, table_options(), IfMissing::kFail));
  EXPECT_TRUE(machine.paths_with("typo").empty());
  EXPECT_EQ(machine.store().logs().size(), 1U);
}

}  // namespace
}  // namespace oncelog::testing
