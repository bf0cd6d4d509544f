// How a changelog stays small despite a small key map, other passes, settings and a full disk.
#include "tests/txn/client/table_fixture.h"
#include "txn/store/store_core.h"

namespace oncelog::testing::changelog_size_test {
namespace {

class ChangelogSize : public TableFixture {
 protected:
  std::size_t segments() const { return changelog()->state().value().segments.size(); }
  std::int64_t bytes() const {
    const LogState state = changelog()->state().value();
    std::int64_t sum = 0;
    for (const SegmentInfo& segment : state.segments)
      sum += segment.size;
    return sum;
  }
  /// A disk of 40 MiB, of which the reserve holds 8.
  void start_on_small_disk() {
    ASSERT_OK(stop());
    StoreOptions options = options_on(machine_);
    options.background = true;
    options.reserve_bytes = 8 << 20;
    options.journal_bytes_max = 128 << 10;
    machine_.disk().set_capacity(40 << 20);
    backend_ = Backend::open(options).value();
    let_time_pass();
    ASSERT_OK(open_table());
  }
  void let_time_pass() const {
    for (int i = 0; i < 200; ++i)
      backend_.store->poll(100'000'000);
  }
  void abort_an_import_that_fills_the_disk() const {
    ASSERT_EQ(write(1000, 100, 500'000).error().code, ErrorCode::kDiskFull);
    ASSERT_OK(producer_->abort());
    let_time_pass();
  }
};

TEST_F(ChangelogSize, KeepsItsBoundWithMoreKeysThanOnePassMaps) {
  constexpr int kKeys = 40'000;
  ASSERT_OK(changelog()->configure({{"log.cleaner.dedupe.buffer.size", "150000"}}));
  for (int written = 0; written < 10 * kKeys; written += 5000) {
    ASSERT_OK(write(written % kKeys, 5000, 17));
    ASSERT_LT(bytes(), 4'000'000) << written;
  }
  EXPECT_EQ(problems(), 0);
}

TEST_F(ChangelogSize, LearnsNoOverheadFromASegmentThatAPassHasNotFinished) {
  ASSERT_OK(changelog()->configure(
      {{"delete.retention.ms", "1"}, {"log.cleaner.dedupe.buffer.size", "150000"}}));
  for (int round = 0; round < 4; ++round)
    ASSERT_OK(write(0, 40'000, 17));
  ASSERT_OK(changelog()->roll());
  const CompactionResult pass = changelog()->compact().value();
  ASSERT_LT(pass.cleaned_to, pass.cleanable_to);
  ASSERT_OK(changelog()->configure({{"delete.retention.ms", "0"}}));
  ASSERT_OK(start());
  EXPECT_LT(bytes(), 1'500'000);
}

TEST_F(ChangelogSize, KeepsItsBoundDuringAPassOfTheStore) {
  ASSERT_OK(write(0, 2, 500'000));
  ASSERT_OK(changelog()->configure({{"log.cleaner.io.max.bytes.per.second", "1000000"}}));
  const auto core = StoreCore::of(*backend_.store)->find({"state", 0}).open;
  core->compact({.rolls_first = true}, [](const auto&) {});
  for (int i = 0; i < 12; ++i) {
    ASSERT_OK(write(0, 1, 500'000));
    ASSERT_LT(bytes(), 3'200'000) << i;
  }
}

TEST_F(ChangelogSize, LeavesAnUnfinishedPassToTheNextOpenWithoutAWarning) {
  machine_.options().background = true;
  machine_.options().compaction_interval_ms = 15'000;
  machine_.options().close_maintenance_ms = 500;
  ASSERT_OK(start());
  ASSERT_OK(changelog()->configure({{"log.cleaner.io.max.bytes.per.second", "1024"}}));
  for (int i = 0; i < 5; ++i)
    ASSERT_OK(write(0, 1, 500'000));
  ASSERT_OK(stop());
  EXPECT_EQ(problems(), 0);
}

TEST_F(ChangelogSize, RollsOnlyAtEachDoublingUnderACompactionLag) {
  ASSERT_OK(changelog()->configure({{"min.compaction.lag.ms", "3600000"}}));
  for (int i = 0; i < 40; ++i)
    ASSERT_OK(write(0, 1, 400'000));
  EXPECT_LE(segments(), 5U);
  EXPECT_EQ(problems("--config min.compaction.lag.ms=0"), 1);

  const std::size_t before = segments();
  for (int run = 0; run < 3; ++run) {
    ASSERT_OK(start());
    ASSERT_OK(write(0, 1));
  }
  EXPECT_EQ(segments(), before);
}

TEST_F(ChangelogSize, ReturnsToItsBoundOnceTheLagIsRemoved) {
  ASSERT_OK(changelog()->configure({{"min.compaction.lag.ms", "3600000"}}));
  for (int i = 0; i < 30; ++i)
    ASSERT_OK(write(0, 1, 400'000));
  ASSERT_OK(changelog()->configure({{"min.compaction.lag.ms", "0"}}));
  ASSERT_OK(write(0, 1, 400'000));
  EXPECT_LT(bytes(), 3'200'000);
}

TEST_F(ChangelogSize, BlamesNoOtherWriterForABackupThatEndsDuringThePass) {
  const auto core = StoreCore::of(*backend_.store)->find({"state", 0}).open;
  Admission backup;
  int backups = 0;
  // The backup begins during the roll, and ends when the pass saves its cleaner checkpoint.
  machine_.on_operation([&](const SimOperation& operation) {
    if (backups == 0 && operation.path.contains("state-0/") && operation.path.contains(".index")) {
      backup = core->gate().hold(LogOperation::kBackup, {0, kUnlimited});
      ++backups;
    }
    if (operation.path.contains("cleaner-offset-checkpoint")) backup.reset();
  });
  for (int i = 0; i < 12; ++i)
    ASSERT_OK(write(0, 1, 500'000));
  machine_.on_operation(nullptr);

  ASSERT_EQ(backups, 1);
  EXPECT_EQ(problems(), 0);
  EXPECT_LT(bytes(), 3'200'000);
}

TEST_F(ChangelogSize, BlamesNoOtherWriterForAShortageOfDescriptors) {
  ASSERT_OK(stop());
  const auto faults = std::make_shared<FaultPlan>();
  StoreOptions options = options_on(machine_);
  options.io = std::make_shared<FaultIo>(options.io, faults);
  backend_ = Backend::open(options).value();
  ASSERT_OK(open_table());
  ASSERT_OK(faults->add(
      {.on = FaultPoint::kCreate, .file = "*/state-0/*.index*", .times = -1, .sys_errno = EMFILE}));
  for (int i = 0; i < 20; ++i)
    ASSERT_OK(write(0, 1, 500'000));
  EXPECT_EQ(problems("cannot save indexes"), 1);
  EXPECT_EQ(problems("another writer"), 0);
  EXPECT_LE(segments(), 4U);

  faults->clear();
  for (int i = 0; i < 3; ++i) {
    let_time_pass();
    ASSERT_OK(write(0, 1, 500'000));
  }
  EXPECT_LT(bytes(), 3'200'000);
}

TEST_F(ChangelogSize, NamesTheOffsetOfAnotherWritersOpenTransaction) {
  const auto other = open_producer("other");
  ASSERT_OK(other->begin());
  ASSERT_OK(other->send({"state", 0}, {.key = "k", .value = "v"}));
  ASSERT_OK(other->flush());
  for (int i = 0; i < 12; ++i)
    ASSERT_OK(write(0, 1, 500'000));
  EXPECT_EQ(problems("another writer's open transaction at offset 0"), 1);
}

TEST_F(ChangelogSize, ShrinksOnAFullDiskIfTheStateFitsInTheReserve) {
  start_on_small_disk();
  ASSERT_OK(write(0, 6, 500'000));
  abort_an_import_that_fills_the_disk();
  EXPECT_LT(bytes(), 3'200'000);
  ASSERT_OK(write(0, 1));
  EXPECT_EQ(keys(), 6);
}

TEST_F(ChangelogSize, NamesTheCommandIfTheStateDoesNotFitInTheReserve) {
  start_on_small_disk();
  ASSERT_OK(write(0, 16, 500'000));
  abort_an_import_that_fills_the_disk();
  EXPECT_EQ(problems("run `oncelog compact '/data/state-0'`"), 1);
  EXPECT_NE(write(0, 1).error().message.find("`oncelog compact`"), std::string::npos);
  EXPECT_OK(producer_->abort());
  EXPECT_OK(stop());
}

TEST_F(ChangelogSize, FreesReplacedSegmentsWithoutBackgroundMaintenance) {
  for (int i = 0; i < 12; ++i)
    ASSERT_OK(write(0, 1, 500'000));
  let_time_pass();
  EXPECT_EQ(machine_.paths_with(".deleted"), std::vector<std::string>());
}

TEST_F(ChangelogSize, NamesTheSettingThatRefusesAnEntry) {
  const Error error = write(0, 1, 2'000'000).error();
  EXPECT_EQ(error.code, ErrorCode::kMessageTooLarge);
  EXPECT_NE(error.message.find("max.message.bytes"), std::string::npos) << error.message;
}

}  // namespace
}  // namespace oncelog::testing::changelog_size_test
