// Replay: which entries are written, which are void, whose logs are left alone.
#include "recovery/journal/journal_replay.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "index/offset_index.h"
#include "storage/journal/journal_frame.h"
#include "storage/segment/file_names.h"
#include "tests/storage/journal/journal_logs.h"

namespace oncelog::test {
namespace {

/// Two logs with acknowledged batches that only the journal makes durable.
class JournalReplayTest : public ::testing::Test {
 protected:
  void SetUp() override {
    logs_ = std::make_unique<JournalledLogs>(disk_, 1, 2, 256 << 10);
    for (std::uint64_t i = 0; i < 6; ++i) {
      logs_->log(i % 2).append(100, i);
      logs_->settle();
    }
    expected_ = logs_->log(0).bytes();
  }
  void lose_power() {
    logs_.reset();
    disk_->power_cut(PowerCut::kNoneKept, 1);
    ASSERT_TRUE(log_bytes(*disk_, 0).empty());
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::unique_ptr<JournalledLogs> logs_;
  std::vector<std::byte> expected_;
};

TEST_F(JournalReplayTest, BringsBackWhatAPowerCutTook) {
  lose_power();

  const auto replay = replay_on(disk_);

  ASSERT_TRUE(replay.ok()) << to_string(replay.error());
  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
  ASSERT_EQ(replay->logs.size(), 2U);
  EXPECT_EQ(replay->logs[0].name.partition, 0);
  EXPECT_EQ(replay->logs[0].durable_end, 3);
  EXPECT_FALSE(disk_->read_file("data/oncelog.journal").ok());
}

TEST_F(JournalReplayTest, IsDurableBeforeTheJournalGoes) {
  lose_power();
  ASSERT_TRUE(replay_on(disk_).ok());

  disk_->power_cut(PowerCut::kNoneKept, 2);

  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
}

// A void entry that was in the page cache only: it was believed, and a power cut took it away
// (torture sim, seed 667).
TEST_F(JournalReplayTest, BelievesOnlyWhatIsOnTheDisk) {
  lose_power();
  const std::string path = std::string(kJournalRoot) + "/oncelog.journal";
  const std::vector<std::byte> last(4096, std::byte{'x'});
  SimIo io(disk_);
  const auto journal = io.files().open(path, OpenMode::kReadWrite).value();
  const std::int64_t at = journal->stat()->size - 4096;
  ASSERT_TRUE(journal->write_at(at, last).ok());  // by a process that was killed then

  ASSERT_TRUE(replay_journal(io.files(), kJournalRoot, [](const TopicPartition&) {
                return CheckpointedState();
              }).ok());
  disk_->power_cut(PowerCut::kNoneKept, 2);

  SimIo later(disk_);
  std::vector<std::byte> found(4096);
  ASSERT_TRUE(later.files().open(path, OpenMode::kRead).value()->read_at(at, found).ok());
  EXPECT_EQ(found, last);
}

TEST_F(JournalReplayTest, GivesTheSameAfterACrashAtAnyOfItsOperations) {
  lose_power();
  for (std::uint64_t at = 0;; ++at) {
    const std::shared_ptr<SimDisk> disk = disk_->clone();
    bool crashed = false;
    {
      SimIo io(disk);
      io.crash_at(at);
      const auto replay = replay_journal(io.files(), kJournalRoot,
                                         [](const TopicPartition&) { return CheckpointedState(); });
      crashed = !replay.ok();
    }
    disk->power_cut(PowerCut::kSubset, at);
    ASSERT_TRUE(replay_on(disk).ok()) << at;
    EXPECT_EQ(log_bytes(*disk, 0), expected_) << at;
    if (!crashed) break;
  }
}

TEST_F(JournalReplayTest, LeavesFilesToItsCallerToSyncAndCanBeRepeatedUntilTheyAre) {
  lose_power();
  JournalReplayOptions options;
  options.unsynced_files_max = 8;

  for (std::uint64_t crash = 0; crash < 3; ++crash) {
    SimIo io(disk_);
    const auto replay = replay_journal(
        io.files(), kJournalRoot, [](const TopicPartition&) { return CheckpointedState(); },
        options);
    ASSERT_TRUE(replay.ok()) << to_string(replay.error());
    EXPECT_EQ(replay->unsynced.size(), 2U);
    EXPECT_EQ(log_bytes(*disk_, 0), expected_);
    disk_->power_cut(PowerCut::kNoneKept, crash);
    EXPECT_TRUE(log_bytes(*disk_, 0).empty());
  }

  SimIo io(disk_);
  const auto replay = replay_journal(
      io.files(), kJournalRoot, [](const TopicPartition&) { return CheckpointedState(); }, options);
  for (const std::shared_ptr<File>& file : replay->unsynced)
    ASSERT_TRUE(file->sync().ok());
  disk_->power_cut(PowerCut::kNoneKept, 9);
  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
}

TEST_F(JournalReplayTest, SyncsWhatItMayNotLeave) {
  lose_power();
  JournalReplayOptions options;
  options.unsynced_files_max = 1;
  SimIo io(disk_);
  const auto replay = replay_journal(
      io.files(), kJournalRoot, [](const TopicPartition&) { return CheckpointedState(); }, options);
  ASSERT_TRUE(replay.ok());
  EXPECT_EQ(replay->unsynced.size(), 1U);

  disk_->power_cut(PowerCut::kNoneKept, 1);

  EXPECT_TRUE(log_bytes(*disk_, 0).empty());
  EXPECT_FALSE(log_bytes(*disk_, 1).empty());
}

// Once the log has new batches, another replay could decide differently.
TEST_F(JournalReplayTest, LeavesNothingUnsyncedWhenEntriesAreSetAside) {
  lose_power();
  ASSERT_TRUE(disk_->remove_file("data/t-0/" + file_name(FileKind::kLog, 0)).ok());
  JournalReplayOptions options;
  options.unsynced_files_max = 8;
  SimIo io(disk_);

  const auto replay = replay_journal(
      io.files(), kJournalRoot, [](const TopicPartition&) { return CheckpointedState(); }, options);

  ASSERT_TRUE(replay.ok());
  EXPECT_TRUE(replay->unsynced.empty());
  disk_->power_cut(PowerCut::kNoneKept, 1);
  EXPECT_FALSE(log_bytes(*disk_, 1).empty());
}

// A sync that failed leaves the pages readable and clean: what is there must be written again.
TEST_F(JournalReplayTest, WritesAgainWhatAFailedSyncLeftInThePageCache) {
  logs_->log(0).write_tail();
  const auto file = logs_->io().files().open(logs_->log(0).path(), OpenMode::kReadWrite).value();
  logs_->io().fail_at(logs_->io().operation_count(), EIO);
  ASSERT_FALSE(file->sync().ok());
  logs_.reset();
  disk_->kill(1);
  ASSERT_EQ(log_bytes(*disk_, 0), expected_);

  ASSERT_TRUE(replay_on(disk_).ok());
  disk_->power_cut(PowerCut::kNoneKept, 1);

  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
}

TEST_F(JournalReplayTest, LeavesWhatWasCutSinceItWasWritten) {
  logs_->log(0).cut(2, [](const Status& status) { EXPECT_TRUE(status.ok()); });
  logs_->settle();
  logs_->log(0).append(70, 99);
  logs_->settle();
  expected_ = logs_->log(0).bytes();
  logs_.reset();
  disk_->power_cut(PowerCut::kNoneKept, 1);

  ASSERT_TRUE(replay_on(disk_).ok());

  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
}

TEST_F(JournalReplayTest, LeavesWhatWasReplacedSinceItWasWritten) {
  JournalledLog& log = logs_->log(0);
  log.sync_file();
  logs_->settle();
  const auto confirmed = [](const Status& status) { EXPECT_TRUE(status.ok()); };
  for (const Offset end :
       {2, 1}) {  // what one entry made void, a later and lower one does not undo
    logs_->journal().void_entries(log.journal_log(), end, confirmed);
    logs_->settle();
  }
  const std::vector<std::byte> other(40, std::byte{7});
  const std::shared_ptr<File> file =
      logs_->io().files().open(log.path(), OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->write_at(0, other).ok());
  ASSERT_TRUE(file->sync().ok());
  log.append(70, 99);
  logs_->settle();
  expected_ = log.bytes();
  std::copy(other.begin(), other.end(), expected_.begin());
  logs_.reset();
  disk_->power_cut(PowerCut::kNoneKept, 1);

  ASSERT_TRUE(replay_on(disk_).ok());

  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
}

TEST_F(JournalReplayTest, ContinuesALogThatABrokerHasOpened) {
  logs_.reset();
  disk_->kill(1);
  std::vector<std::byte> changed = expected_;
  changed.resize(changed.size() / 3);  // the broker cut it, and died
  ASSERT_TRUE(disk_->write_file("data/t-0/" + file_name(FileKind::kLog, 0), changed).ok());
  const std::vector<std::byte> preallocated(10 * kOffsetIndexEntryBytes);
  ASSERT_TRUE(
      disk_->write_file("data/t-0/" + file_name(FileKind::kOffsetIndex, 0), preallocated).ok());

  const auto replay = replay_on(disk_);

  ASSERT_TRUE(replay.ok()) << to_string(replay.error());
  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
  EXPECT_FALSE(replay->logs[0].set_aside);
}

TEST_F(JournalReplayTest, ContinuesALogWhoseRecoveryPointWasLowered) {
  // The entries were written with recovery point 0; nothing is below that.
  lose_power();
  CheckpointedState facts;
  facts.recovery_point = -1;

  ASSERT_TRUE(replay_on(disk_, facts).ok());

  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
}

TEST_F(JournalReplayTest, LeavesADeletedLogAndOneThatWasMadeAnew) {
  lose_power();
  ASSERT_TRUE(SimIo(disk_).files().rename("data/t-0", "data/t-0.0123-delete").ok());
  const std::string other = encode_partition_metadata(Uuid{{1, 2, 3}});
  ASSERT_TRUE(
      disk_->write_file("data/t-1/partition.metadata", std::as_bytes(std::span(other))).ok());

  const auto replay = replay_on(disk_);

  ASSERT_TRUE(replay.ok()) << to_string(replay.error());
  EXPECT_EQ(replay->bytes_written, 0);
  for (const ReplayedLog& log : replay->logs)
    EXPECT_EQ(log.note, "");
  EXPECT_TRUE(log_bytes(*disk_, 1).empty());
}

// Deleting records leaves the batches: what was appended behind them stands where they end.
TEST_F(JournalReplayTest, WritesWhatLiesBelowTheLogStartToo) {
  lose_power();
  CheckpointedState facts;
  facts.log_start = 2;

  ASSERT_TRUE(replay_on(disk_, facts).ok());

  EXPECT_EQ(log_bytes(*disk_, 0), expected_);
}

TEST_F(JournalReplayTest, MissesNothingBelowTheLogStartThatIsGone) {
  lose_power();
  ASSERT_TRUE(disk_->remove_file("data/t-0/" + file_name(FileKind::kLog, 0)).ok());
  ASSERT_TRUE(disk_->write_file("data/t-0/" + file_name(FileKind::kLog, 3), {}).ok());
  CheckpointedState facts;
  facts.log_start = 3;

  const auto replay = replay_on(disk_, facts);

  ASSERT_TRUE(replay.ok());
  EXPECT_TRUE(replay->logs[0].note.empty());
  EXPECT_EQ(replay->logs[0].durable_end, 0);
}

TEST_F(JournalReplayTest, NamesTheJournalWhenAnEntryIsImpossible) {
  lose_power();
  JournalEntry entry;
  entry.topic_id = JournalledLog::name_of(0).topic_id;
  entry.topic = "t";
  entry.end_offset = 1;
  entry.previous_position = INT64_MAX;
  std::vector<Buffer> batches;
  batches.push_back(Buffer::copy_of(expected_));
  JournalFrame frame;
  frame.add(entry, batches);
  const Buffer bytes = frame.finish(7, 1);
  std::vector<std::byte> journal;
  for (int i = 0; i < 2; ++i) {
    const std::vector<std::byte> header = encode_journal_header({.generation = 7});
    journal.insert(journal.end(), header.begin(), header.end());
  }
  journal.insert(journal.end(), bytes.bytes().begin(), bytes.bytes().end());
  ASSERT_TRUE(disk_->write_file("data/oncelog.journal", journal).ok());

  const auto replay = replay_on(disk_);

  ASSERT_FALSE(replay.ok());
  EXPECT_EQ(replay.error().code, ErrorCode::kDamaged);
  EXPECT_EQ(replay.error().path, "data/oncelog.journal");
}

/// Two logs, of which only the first has bytes that were synced before the journal begins.
class JournalBeginsLater : public JournalReplayTest {
 protected:
  void SetUp() override {
    JournalReplayTest::SetUp();
    logs_->log(0).sync_file();
    logs_->log(0).append(40, 50);
    logs_->settle();
    for (int i = 0; i < 30; ++i)
      logs_->journal().tick();  // the journal begins behind what was synced
    logs_->log(0).append(40, 51);
    logs_->log(1).append(40, 52);
    logs_->settle();
    expected_ = logs_->log(1).bytes();
    logs_.reset();
    disk_->power_cut(PowerCut::kNoneKept, 1);
  }
};

TEST_F(JournalBeginsLater, TellsAndKeepsWhatDoesNotFollowTheFile) {
  ASSERT_TRUE(disk_->write_file("data/t-0/" + file_name(FileKind::kLog, 0), {}).ok());

  const auto replay = replay_on(disk_);

  ASSERT_TRUE(replay.ok());
  EXPECT_TRUE(log_bytes(*disk_, 0).empty());
  ASSERT_FALSE(replay->logs.empty());
  EXPECT_EQ(replay->logs[0].durable_end, 5);
  EXPECT_NE(replay->logs[0].note.find("oncelog-damaged-"), std::string::npos);
}

TEST_F(JournalBeginsLater, BringsBackOtherLogsWhenOneIsDamagedBeforeItsFirstEntry) {
  const std::vector<std::byte> garbage(log_bytes(*disk_, 0).size(), std::byte{0xff});
  ASSERT_FALSE(garbage.empty());
  ASSERT_TRUE(disk_->write_file("data/t-0/" + file_name(FileKind::kLog, 0), garbage).ok());

  const auto replay = replay_on(disk_);

  ASSERT_TRUE(replay.ok()) << to_string(replay.error());
  EXPECT_EQ(log_bytes(*disk_, 0), garbage);
  EXPECT_EQ(log_bytes(*disk_, 1), expected_);
}

}  // namespace
}  // namespace oncelog::test
