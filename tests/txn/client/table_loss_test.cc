// A table whose changelog has lost records, its directory, or everything.
#include "oncelog/partition_copy.h"
#include "oncelog/recorded_loss.h"
#include "oncelog/repair.h"
#include "oncelog/verify.h"

#include "tests/txn/client/table_fixture.h"

namespace oncelog::testing::table_loss_test {
namespace {

const TopicOptions kListed{"state", 1, {{"cleanup.policy", "compact"}}};

/// Ten keys at offsets 0 to 10, and five others in a second segment.
class TableLoss : public TableFixture {
 protected:
  static constexpr Offset kSecond = 11;

  void SetUp() override {
    TableFixture::SetUp();
    ASSERT_OK(write(0, 10));
    ASSERT_EQ(changelog()->roll().value(), kSecond);
    ASSERT_OK(write(10, 5));
    ASSERT_OK(changelog()->flush());
  }
  bool has_errors(const std::string& directory = kDirectory) {
    return verify_partition(files(), directory).value().has_errors();
  }
  void expect_refusals(const std::string& cause, const std::vector<TopicOptions>& topics = {}) {
    for (int attempt = 0; attempt < 2; ++attempt) {
      const Status started = start(topics);
      ASSERT_FALSE(started.ok());
      EXPECT_EQ(started.error().code, ErrorCode::kDamaged);
      EXPECT_EQ(started.error().path, cause == "journal" ? "/data" : kDirectory);
      for (const std::string& part : {cause, std::string("restore"), std::string("--accept-loss")})
        EXPECT_NE(started.error().message.find(part), std::string::npos) << started.error().message;
    }
    ASSERT_OK(stop());
  }
  void expect_clean_starts(int expected_keys) {
    for (int attempt = 0; attempt < 2; ++attempt) {
      ASSERT_OK(start());
      EXPECT_EQ(keys(), expected_keys);
      EXPECT_EQ(problems(), 0);
      ASSERT_OK(stop());
      EXPECT_FALSE(has_errors());
    }
  }
  void expect_refusals_until_accepted(const std::string& cause, int remaining_keys) {
    expect_refusals(cause);
    EXPECT_TRUE(has_errors());
    EXPECT_EQ(accept_recorded_losses(files(), kDirectory).value().size(), 1U);
    expect_clean_starts(remaining_keys);
  }
  void move_first_segment(const std::string& from, const std::string& to) {
    for (const std::string suffix : {".log", ".index", ".timeindex"}) {
      const std::string name = '/' + std::string(20, '0') + suffix;
      ASSERT_OK(files().rename(from + name, to + name));
    }
  }
  void corrupt_second_segment() {
    ASSERT_OK(stop());
    const auto file =
        files().open(std::string(kDirectory) + "/00000000000000000011.log", OpenMode::kReadWrite);
    ASSERT_OK((*file)->write_at(70, std::vector<std::byte>(4, std::byte{0x55})));
  }
  /// Makes the log one that Kafka or release 0.1.8 has written.
  void remove_mark() {
    ASSERT_OK(files().unlink(std::string(kDirectory) + "/oncelog-table-start-0"));
  }
};

TEST_F(TableLoss, OfDeletedRecordsIsRefusedUntilItIsAccepted) {
  ASSERT_OK(changelog()->delete_records(4));
  expect_refusals_until_accepted("offsets 0 to 3", 11);
}

TEST_F(TableLoss, IsRefusedAgainAfterAnEarlierOneWasAccepted) {
  ASSERT_OK(changelog()->delete_records(4));
  ASSERT_OK(stop());
  ASSERT_OK(accept_recorded_losses(files(), kDirectory));
  ASSERT_OK(reopen());
  ASSERT_OK(changelog()->delete_records(6));
  expect_refusals_until_accepted("offsets 4 to 5", 9);
}

TEST_F(TableLoss, OfTheFirstSegmentIsRefusedUntilItIsAccepted) {
  ASSERT_OK(stop());
  move_first_segment(kDirectory, "");
  expect_refusals_until_accepted("offsets 0 to 10", 5);
}

TEST_F(TableLoss, EndsWhenTheSegmentIsPutBack) {
  ASSERT_OK(stop());
  move_first_segment(kDirectory, "");
  expect_refusals("offsets 0 to 10");
  move_first_segment("", kDirectory);
  ASSERT_OK(start());
  EXPECT_EQ(keys(), 15);
}

TEST_F(TableLoss, OfARepairIsRefusedUntilItIsAccepted) {
  corrupt_second_segment();
  EXPECT_TRUE(repair_partitions(files(), kDirectory, {.truncate = true}).value().has_errors());
  expect_refusals_until_accepted("offsets 11 to 16", 10);
}

TEST_F(TableLoss, OfARecoveryThatTruncatesIsRefusedUntilItIsAccepted) {
  corrupt_second_segment();
  ASSERT_OK(files().unlink(std::string(kDirectory) + "/oncelog.sidecar"));
  backend_ = {.store = Store::open(options_on(machine_)).value()};
  EXPECT_ERROR(ErrorCode::kDamaged,
               backend_.store->open_log_with({"state", 0}, {.on_damage = OnDamage::kCut}));
  expect_refusals_until_accepted("offsets 11 to 16", 10);
}

TEST_F(TableLoss, OfATruncationIsRefusedUntilItIsAccepted) {
  ASSERT_OK(changelog()->truncate(kSecond));
  expect_refusals_until_accepted("offsets 11 to 16", 10);
}

TEST_F(TableLoss, IsNotRecordedInALogWithoutATable) {
  remove_mark();
  ASSERT_OK(changelog()->delete_records(4));
  corrupt_second_segment();
  EXPECT_FALSE(repair_partitions(files(), kDirectory, {.truncate = true}).value().has_errors());
  EXPECT_TRUE(list_recorded_losses(files(), kDirectory).value().empty());
}

TEST_F(TableLoss, CountsFromTheStartOfAnAdoptedChangelog) {
  remove_mark();
  ASSERT_OK(changelog()->delete_records(kSecond));
  expect_clean_starts(5);
  ASSERT_OK(reopen());
  ASSERT_OK(changelog()->delete_records(kSecond + 2));
  expect_refusals_until_accepted("offsets 11 to 12", 3);
}

TEST_F(TableLoss, OfTheDirectoryIsRefusedUntilItIsPutBack) {
  ASSERT_OK(stop());
  ASSERT_OK(files().rename(kDirectory, "/away"));
  expect_refusals("its directory is missing");
  ASSERT_OK(files().rename("/away", kDirectory));
  expect_clean_starts(15);
}

TEST_F(TableLoss, CanBeAcceptedBeforeATableHasReportedIt) {
  ASSERT_OK(changelog()->delete_records(changelog()->offsets().log_end));
  ASSERT_OK(stop());
  ASSERT_OK(accept_recorded_losses(files(), kDirectory));
  expect_clean_starts(0);
  ASSERT_OK(files().rename(kDirectory, "/away"));
  ASSERT_OK(accept_recorded_losses(files(), kDirectory));
  expect_clean_starts(0);
}

TEST_F(TableLoss, OfAJournalIsRefusedUntilItIsAccepted) {
  ASSERT_OK(stop());
  ASSERT_OK(machine_.disk().write_file("/data/oncelog-lost-journal-0-1.missing", {}));
  expect_refusals("journal");
  ASSERT_OK(accept_recorded_losses(files(), "/data"));
  expect_clean_starts(15);
}

TEST_F(TableLoss, IsNoneAfterTheTopicWasDeleted) {
  ASSERT_OK(start());
  ASSERT_OK(backend_.store->delete_log({"state", 0}));
  ASSERT_OK(open_table());
  ASSERT_OK(backend_.store->delete_log({"state", 0}));
  expect_clean_starts(0);
}

TEST_F(TableLoss, OfTheDirectoryIsRefusedAlthoughTheTopicIsListed) {
  ASSERT_OK(stop());
  ASSERT_OK(files().rename(kDirectory, "/away"));
  expect_refusals("is missing", {kListed});
}

TEST_F(TableLoss, OfADirectoryThatAnEarlierReleaseCreatedAgainIsRefused) {
  ASSERT_OK(stop());
  ASSERT_OK(files().open(std::string(kDirectory) + "/oncelog-recreated", OpenMode::kCreate));
  expect_refusals_until_accepted("was missing", 15);
}

TEST_F(TableLoss, OfAllRecordsIsRefusedUntilItIsAccepted) {
  ASSERT_OK(changelog()->delete_records(changelog()->offsets().log_end));
  expect_refusals_until_accepted("offsets 0 to 16", 0);
}

TEST_F(TableLoss, OfAllButAMarkerIsRefusedUntilItIsAccepted) {
  ASSERT_OK(changelog()->delete_records(changelog()->offsets().log_end - 1));
  expect_refusals_until_accepted("offsets 0 to 15", 0);
}

TEST_F(TableLoss, OfAllRecordsByATruncationIsRefusedUntilItIsAccepted) {
  ASSERT_OK(changelog()->truncate(0));
  expect_refusals_until_accepted("offsets 0 to 16", 0);
}

TEST_F(TableLoss, IsNoneAfterEveryKeyWasErasedAndCompacted) {
  ASSERT_OK(start());
  const auto producer = Producer::open(backend_, {.transactional_id = "p"}).value();
  const auto table = oncelog::Table::open(*producer, "state").value();
  ASSERT_OK(producer->begin());
  for (int key = 0; key < 15; ++key)
    ASSERT_OK(table->erase(std::to_string(key)));
  ASSERT_OK(producer->commit());
  for (int pass = 0; pass < 4; ++pass) {
    ASSERT_OK(changelog()->roll());
    machine_.io().clock().advance_ms(1000);
    ASSERT_OK(changelog()->compact());
    ASSERT_OK(changelog()->apply_retention());
  }
  EXPECT_TRUE(list_recorded_losses(files(), kDirectory).value().empty());
  EXPECT_EQ(changelog()->offsets().log_start, 0);
}

TEST_F(TableLoss, IsFoundInABackupAndInACopy) {
  ASSERT_OK(changelog()->delete_records(kSecond));
  ASSERT_OK(backend_.back_up("/backup"));
  ASSERT_OK(stop());
  static_cast<void>(copy_partition_directory(machine_.io(), kDirectory, "/copy"));
  for (const std::string directory : {"/backup/state-0", "/copy/state-0"})
    EXPECT_EQ(list_recorded_losses(files(), directory).value().size(), 1U) << directory;
}

TEST_F(TableLoss, IsFoundAfterAMove) {
  ASSERT_OK(stop());
  StoreOptions options = options_on(machine_);
  options.data_dirs = {"/data", "/second"};
  backend_ = Backend::open(options).value();
  ASSERT_OK(backend_.store->move_log({"state", 0}, "/second"));
  ASSERT_OK(changelog()->delete_records(kSecond));
  EXPECT_EQ(open_table().error().code, ErrorCode::kDamaged);
}

TEST_F(TableLoss, OfATruncationIsNeverHiddenByACrash) {
  const auto work = [&] { ASSERT_OK(changelog()->truncate(kSecond)); };
  machine_.for_each_crash_state(work, [](SimMachine& crashed) {
    const Backend backend = Backend::open(options_on(crashed)).value();
    const auto producer = Producer::open(backend, {.transactional_id = "p"});
    const auto table = producer.ok() ? oncelog::Table::open(**producer, "state") : producer.error();
    EXPECT_TRUE(table.ok() ? (*table)->get("14").value().has_value()
                           : table.error().message.contains("--accept-loss"));
  });
}

}  // namespace
}  // namespace oncelog::testing::table_loss_test
