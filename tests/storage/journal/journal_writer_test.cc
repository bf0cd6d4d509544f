// The journal's writer: who is acknowledged when, and how it makes room.
#include "storage/journal/journal_writer.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/journal/journal_reader.h"
#include "tests/storage/journal/journal_logs.h"

namespace oncelog::test {
namespace {

std::size_t frames_on(const SimDisk& disk) {
  SimIo io(disk.clone());
  const std::string path = std::string(kJournalRoot) + '/' + std::string(kJournalFile);
  auto reader = JournalReader::open(io.files().open(path, OpenMode::kRead).value());
  EXPECT_TRUE(reader.ok());
  while (*reader->next()) {
  }
  return reader->sequence() + 1 - reader->header().start_sequence;
}

TEST(JournalWriter, PutsWhatOneRoundCommitsIntoOneFrame) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 5);
  for (std::size_t i = 0; i < logs.size(); ++i)
    logs.log(i).append(50, i);

  logs.settle();

  EXPECT_EQ(frames_on(logs.disk()), 1U);
  for (std::size_t i = 0; i < logs.size(); ++i)
    EXPECT_TRUE(logs.log(i).is_quiet()) << i;
}

TEST(JournalWriter, AcknowledgesNothingBeforeTheFrameIsDurable) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 3);
  logs.log(0).append(50, 1);
  logs.end_round();  // the write is in flight, nothing polled

  EXPECT_EQ(logs.log(0).acknowledged(), 0U);
  logs.settle();
  EXPECT_GT(logs.log(0).acknowledged(), 0U);
}

TEST(JournalWriter, GoesOnForManyLapsOfItsRing) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 3);
  for (std::uint64_t i = 0; i < 300; ++i) {
    logs.log(i % 3).append(300, i);
    logs.settle();
  }

  EXPECT_GT(logs.journal().next_sequence(), 200U);
  for (std::size_t i = 0; i < logs.size(); ++i)
    EXPECT_TRUE(logs.log(i).is_quiet()) << i;
}

TEST(JournalWriter, IsLeftByLogsWhenItIsFullOfWhatAClosedLogNeeds) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 2);
  logs.log(0).append(100, 1);
  logs.settle();
  logs.journal().leave(logs.log(0).journal_log(), 1);

  for (std::uint64_t i = 0; i < 50; ++i) {
    logs.log(1).append(300, i);
    logs.settle();
  }

  EXPECT_TRUE(logs.log(1).is_quiet());
  EXPECT_LT(logs.log(1).shared_groups(), 20U);
  EXPECT_TRUE(logs.log(0).journal_log().holds_entries());
}

TEST(JournalWriter, IsLeftByLogsWhenAClosedLogPinsARingThatHasWrappedBeforeItGrew) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 2, 64 << 20);
  const JournalRing& ring = logs.journal().frames().ring();
  logs.limit_disk(ring.ready_end());
  std::uint64_t tag = 0;
  const auto append = [&](std::size_t log) {
    logs.log(log).append(300, ++tag);
    logs.settle();
  };
  for (int tick = 0; tick < 20; ++tick)  // until it has looked at the free space
    logs.journal().tick();
  while (ring.start() < ring.ready_end() / 4)
    append(1);
  append(0);
  logs.journal().leave(logs.log(0).journal_log(), 1);
  while (ring.end() > ring.start())
    append(1);
  logs.limit_disk(1 << 30);
  logs.journal().tick();

  for (int i = 0; i < 300; ++i)
    append(1);

  EXPECT_TRUE(logs.log(1).is_quiet());
  EXPECT_TRUE(logs.log(0).journal_log().holds_entries());
}

// A reopened log joins at its first durable append, which can come during a sync. The journal then
// sees only the end of that sync.
TEST(JournalWriter, ALogThatRejoinsDuringASyncHoldsNoFrameFromBeforeItsFailure) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 2);
  JournalLog& failed = logs.log(0).journal_log();
  logs.log(0).append(100, 1);
  logs.settle();
  logs.journal().leave(failed, 1);
  logs.journal().void_entries(failed, kAllEntries, [](const Status&) {});
  for (std::uint64_t i = 0; i < 50; ++i) {
    logs.log(1).append(300, i);
    logs.settle();
  }

  logs.journal().on_synced(logs.journal().join(JournalledLog::name_of(0), logs.log(0)),
                           logs.journal().next_sequence());
  logs.settle();

  EXPECT_FALSE(failed.holds_entries());
  const std::shared_ptr<SimDisk> crashed = logs.disk().clone();
  crashed->power_cut(PowerCut::kNoneKept, 1);
  ASSERT_TRUE(replay_on(crashed).ok());
  EXPECT_EQ(log_bytes(*crashed, 1).size(), logs.log(1).acknowledged());
}

TEST(JournalWriter, AVoidEntryFindsRoomInAFullRing) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 2);
  logs.log(0).append(100, 1);
  logs.settle();
  logs.journal().leave(logs.log(0).journal_log(), 1);
  for (std::uint64_t i = 0; i < 50; ++i) {
    logs.log(1).append(300, i);
    logs.settle();
  }

  std::optional<Status> answer;
  logs.log(1).cut(1, [&](const Status& status) { answer = status; });
  logs.settle();

  ASSERT_TRUE(answer);
  EXPECT_TRUE(answer->ok());
}

TEST(JournalWriter, TruncationsSucceedWhenAFailedLogLeavesNoRoomForVoidEntries) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 10);
  for (std::size_t i = 0; i < logs.size(); ++i) {
    logs.log(i).append(100, i);
    logs.settle();
    if (i == 0) logs.journal().leave(logs.log(0).journal_log(), 1);
  }
  for (std::uint64_t i = 0; i < 50; ++i) {
    logs.log(1).append(300, i);
    logs.settle();
  }

  std::size_t truncated = 0;
  for (std::size_t i = 1; i < logs.size(); ++i) {
    logs.log(i).cut(1, [&](const Status& status) {
      if (status.ok()) ++truncated;
    });
    logs.settle();
  }

  EXPECT_EQ(truncated, logs.size() - 1);
  EXPECT_FALSE(logs.journal().is_open());
}

// A log that failed is loaded anew while the others write on: they may move the header and write
// over what it pointed to, but not over what the log needs.
TEST(JournalWriter, ALogsEntriesAreFoundWhileTheJournalMovesOn) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 2, 12 << 20);
  const auto write_mib = [&](std::uint64_t mib) {
    for (std::uint64_t i = 0; i < mib * 128; ++i) {
      logs.log(1).append(3900, i);  // a frame of 8 KiB
      logs.settle();
    }
  };
  write_mib(5);
  logs.log(0).append(100, 1);
  logs.settle();
  JournalLog& log = logs.log(0).journal_log();
  logs.journal().leave(log, 1);
  const std::string path = std::string(kJournalRoot) + '/' + std::string(kJournalFile);
  auto reader = JournalReader::open(logs.io().files().open(path, OpenMode::kRead).value(),
                                    logs.journal().frames_of({&log}));
  ASSERT_TRUE(reader.ok());

  write_mib(11);

  const auto entry = reader->next();
  ASSERT_TRUE(entry.ok());
  ASSERT_TRUE(*entry);
  EXPECT_EQ((*entry)->partition, 0);
}

// Frames lie across the ends of what the reader takes at once, and the last part is a short one.
TEST(JournalWriter, AllOfALargeJournalIsReadAsItWasWritten) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 3, 12 << 20);
  for (std::uint64_t i = 0; i < 500; ++i) {
    for (std::size_t log = 0; log < logs.size(); ++log)
      logs.log(log).append(3900, i);  // together a frame of 12 KiB
    logs.settle();
  }
  const std::array files{logs.log(0).bytes(), logs.log(1).bytes(), logs.log(2).bytes()};
  const std::string path = std::string(kJournalRoot) + '/' + std::string(kJournalFile);
  auto reader = JournalReader::open(logs.io().files().open(path, OpenMode::kRead).value());
  ASSERT_TRUE(reader.ok());

  std::size_t read = 0;
  for (auto entry = reader->next(); entry.ok() && *entry; entry = reader->next()) {
    const std::span<const std::byte> batches = (*entry)->batches;
    const std::vector<std::byte>& file = files.at(static_cast<std::size_t>((*entry)->partition));
    const auto position = static_cast<std::size_t>((*entry)->position);
    ASSERT_LE(position + batches.size(), file.size());
    EXPECT_TRUE(std::equal(batches.begin(), batches.end(), file.begin() + (*entry)->position));
    read += batches.size();
  }

  EXPECT_EQ(read, files[0].size() + files[1].size() + files[2].size());
  EXPECT_GT(read, std::size_t{4} << 20);
}

TEST(JournalWriter, AnIdleJournalGetsEmpty) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 3);
  for (std::size_t i = 0; i < logs.size(); ++i)
    logs.log(i).append(50, i);
  logs.settle();

  for (int i = 0; i < 30; ++i)
    logs.journal().tick();
  logs.settle();

  EXPECT_EQ(frames_on(logs.disk()), 0U);
}

TEST(JournalWriter, GoesWhenItIsClosed) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 3);
  logs.log(0).append(50, 1);
  logs.settle();
  logs.log(0).sync_file();

  std::optional<Status> closed;
  logs.journal().close([&](const Status& status) { closed = status; });
  logs.settle();

  ASSERT_TRUE(closed);
  EXPECT_TRUE(closed->ok());
  EXPECT_FALSE(logs.disk().read_file("data/oncelog.journal").ok());
}

TEST(JournalWriter, StaysWhenItIsClosedWithEntriesThatNoSyncCovers) {
  JournalledLogs logs(std::make_shared<SimDisk>(), 1, 3);
  logs.log(0).append(50, 1);
  logs.settle();

  std::optional<Status> closed;
  logs.journal().close([&](const Status& status) { closed = status; });
  logs.settle();

  ASSERT_TRUE(closed);
  EXPECT_TRUE(logs.disk().read_file("data/oncelog.journal").ok());
}

}  // namespace
}  // namespace oncelog::test
