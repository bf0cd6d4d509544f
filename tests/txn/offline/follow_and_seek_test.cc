// Following a log reads only its new batches, and a search by offset or time uses the indexes.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/journal_view.h"

#include "tests/txn/offline/reader_support.h"
#include "txn/internal/partition_follower.h"

namespace oncelog::testing {
namespace {

/// A running store, and a reader in another process.
struct FollowedLog {
  explicit FollowedLog(bool has_journal = false, const LogOptions& options = {}) {
    if (has_journal) {
      EXPECT_OK(sim.store().close());
      sim.use_journal();
      sim.open();
    }
    log = sim.open_log(options);
  }
  /// Record `i` has the timestamp kNow + 10 * i.
  void fill(int batches) {
    for (int i = 0; i < batches; ++i)
      must_append(*log, make_batch({.timestamp = kNow + TimestampMs{10} * i,
                                    .value = std::string(2000, 'v')}));
  }

  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>();
  SimStore sim{disk};
  std::shared_ptr<Log> log;
  CountingReader reader{disk};
  std::shared_ptr<FileSystem> files = with_journal_cache(reader.files());
  PartitionFollower follower{*files, kReadPartition, {}};
};

void change_randomly(Log& log, RandomAppends& random) {
  const LogState state = log.state().value();
  switch (random.below(16)) {
    case 4:
      ASSERT_OK(log.flush());
      break;
    case 0:
      ASSERT_OK(log.roll());
      break;
    case 1:
      ASSERT_OK(log.compact());
      break;
    case 2:
      ASSERT_OK(log.delete_records(std::min(state.log_start + 5, state.last_stable_offset)));
      break;
    case 3:
      ASSERT_OK(log.assign_leader_epoch(log.leader_epoch() + 1));
      random.append(log);
      break;
    default:
      for (std::int64_t batches = random.below(5); batches > 0; --batches)
        random.append(log);
  }
}

TEST(PartitionFollower, EachPollShowsWhatANewInspectorShows) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    LogOptions options;
    options.cleanup_compact = true;
    options.cleaner_memory_bytes_max = 16 << 10;
    FollowedLog followed(seed % 2 == 0, options);
    RandomAppends random(seed);
    for (int step = 0; step < 60; ++step) {
      change_randomly(*followed.log, random);
      ASSERT_EQ(view_text(followed.follower.poll().value()), view_text(followed.reader.open()))
          << "seed " << seed << ", step " << step;
    }
  }
}

TEST(PartitionFollower, ShowsTheSameRecordsAsANewInspectorAcrossRestartsAndTruncations) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const LogOptions options{.segment_bytes = 30'000};
    FollowedLog followed(seed % 4 != 0, options);
    std::mt19937_64 random(seed);
    for (int step = 0; step < 80; ++step) {
      const std::uint64_t action = random() % 12;
      if (!followed.log) {
        followed.sim.open();
        followed.log = followed.sim.open_log(options);
      } else if (action < 2) {
        if (action == 0) {
          ASSERT_OK(followed.sim.store().close());
        }
        followed.log.reset();
        followed.sim.io().kill();
      } else if (action == 2) {
        ASSERT_OK(followed.log->truncate(followed.log->state()->log_end * 7 / 8));
      } else if (action == 3) {
        ASSERT_OK(followed.log->flush());
      }
      for (std::uint64_t left = random() % 4; followed.log && left > 0; --left)
        must_append(*followed.log, make_batch({.value = std::string(random() % 5000, 'v')}));
      const auto contents = [](const PartitionInspector& log) {
        std::string values;
        EXPECT_OK(log.read({}, [&](const RecordView& record) {
          values +=
              std::to_string(record.value.value_or(std::span<const std::byte>()).size()) + ' ';
          return true;
        }));
        return values + view_text(log);
      };
      ASSERT_EQ(contents(followed.follower.poll().value()), contents(followed.reader.open()))
          << "seed " << seed << ", step " << step;
    }
  }
}

TEST(PartitionFollower, NoticesATruncationThatAppendsHaveOvertaken) {
  FollowedLog followed;
  followed.fill(3);
  ASSERT_OK(followed.follower.poll());
  ASSERT_OK(followed.log->truncate(2));
  must_append(*followed.log, make_batch({7, 0, 0, 1, true, kNow, std::string(2000, 'v')}));
  must_append(*followed.log, make_marker(7, 0, ControlType::kAbort), as_coordinator());

  EXPECT_EQ(records_text(followed.follower.poll().value(), {0, Isolation::kReadCommitted}),
            "0 1 next 4\n");
}

TEST(PartitionFollower, DoesNotChangeAnEarlierInspector) {
  FollowedLog followed;
  followed.fill(1);
  const PartitionInspector earlier = followed.follower.poll().value();
  followed.fill(1);

  EXPECT_EQ(followed.follower.poll()->offsets().log_end, 2);
  EXPECT_EQ(earlier.offsets().log_end, 1);
}

TEST(PartitionFollower, TakesABatchOnceItIsCompletelyWritten) {
  FollowedLog followed;
  followed.fill(3);
  followed.sim.kill();
  const std::string path = followed.sim.file(0, ".log");
  const std::vector<std::byte> whole = followed.disk->read_file(path).value();
  CountingReader reader(followed.disk);
  PartitionFollower follower(reader.files(), kReadPartition, {});
  const auto file = reader.files().open(path, OpenMode::kReadWrite).value();
  ASSERT_OK(file->truncate(0));

  std::vector<Offset> ends;
  for (const std::size_t bytes :
       {std::size_t{0}, std::size_t{30}, std::size_t{3000}, whole.size()}) {
    ASSERT_OK(file->write_at(0, std::span(whole).first(bytes)));
    ends.push_back(follower.poll()->offsets().log_end);
  }
  EXPECT_EQ(ends, (Offsets{0, 0, 1, 3}));
}

TEST(PartitionFollower, AReadOfCachedBatchesFailsAfterTheirTruncation) {
  FollowedLog followed;
  followed.fill(1);
  ASSERT_OK(followed.follower.poll());
  followed.fill(2);
  const PartitionInspector log = followed.follower.poll().value();
  ASSERT_OK(followed.log->truncate(2));
  must_append(*followed.log, make_batch({.value = std::string(2000, 'w')}));

  int visited = 0;
  EXPECT_ERROR(ErrorCode::kNotFound,
               log.read({.from = 2}, [&](const RecordView&) { return ++visited > 0; }));
  EXPECT_EQ(visited, 0);
}

TEST(PartitionFollower, ShowsTheTransactionsOfSeveralNewSegments) {
  for (const bool has_journal : {false, true}) {
    FollowedLog followed(has_journal, {.segment_bytes = 4000});
    RandomAppends random(7);
    for (int poll = 0; poll < 8; ++poll) {
      for (int batch = 0; batch < 30; ++batch)
        random.append(*followed.log);
      ASSERT_EQ(view_text(followed.follower.poll().value()), view_text(followed.reader.open()))
          << has_journal << ", poll " << poll;
    }
  }
}

TEST(PartitionFollower, ReportsAMissingNewSegment) {
  FollowedLog followed;
  followed.fill(1);
  ASSERT_OK(followed.follower.poll());
  for (int roll = 0; roll < 2; ++roll) {
    ASSERT_OK(followed.log->roll());
    followed.fill(1);
  }
  ASSERT_OK(followed.log->flush());
  ASSERT_OK(followed.reader.files().unlink(followed.sim.file(1, ".log")));

  EXPECT_FALSE(followed.follower.poll()->recovery_report().damage.empty());
}

/// A data directory with `count` partitions and no checkpoint file.
struct ListedPartitions {
  explicit ListedPartitions(int count) {
    for (int i = 0; i < count; ++i)
      EXPECT_OK(io.disk().write_file(path_of(i) + "/00000000000000000000.log", {}));
    io.on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kList && operation.path == "/d") ++listings;
    });
  }
  static std::string path_of(int partition) { return "/d/t-" + std::to_string(partition); }

  SimIo io{std::make_shared<SimDisk>()};
  std::shared_ptr<FileSystem> files = with_journal_cache(io.files());
  int listings = 0;
};

TEST(JournalCache, ListsALargeDirectoryWithoutCheckpointsTwice) {
  for (const int count : {100, 400}) {
    ListedPartitions directory(count);
    for (int i = 0; i < count; ++i)
      ASSERT_OK(find_partition(*directory.files, ListedPartitions::path_of(i)));

    EXPECT_EQ(directory.listings, 2) << count;
  }
}

TEST(JournalCache, FindsANewJournalThatASmallCheckpointMayCover) {
  ListedPartitions directory(100);
  ASSERT_FALSE(find_partition(*directory.files, "/d/t-0")->has_journal);
  const std::string checkpoint = "0\n1\nt 0 5\n";
  ASSERT_OK(directory.io.disk().write_file("/d/oncelog.journal.shard.3", {}));
  ASSERT_OK(directory.io.disk().write_file("/d/replication-offset-checkpoint",
                                           std::as_bytes(std::span(checkpoint))));

  EXPECT_TRUE(find_partition(*directory.files, "/d/t-0")->has_journal);
}

TEST(OfflineSearch, BytesReadDoNotGrowWithAnActiveOrSealedSegment) {
  for (const int batches : {100, 1000}) {
    for (const bool is_sealed : {false, true}) {
      FollowedLog followed;
      followed.fill(batches);
      if (is_sealed) {
        ASSERT_OK(followed.log->roll());
      }
      const PartitionInspector log = followed.reader.open();
      const Offset wanted = batches * 9 / 10;
      followed.reader.take_bytes();

      EXPECT_EQ(log.offset_for_time(kNow + 10 * wanted - 5).value(), wanted);
      EXPECT_LT(followed.reader.take_bytes(), 96 << 10) << batches << ' ' << is_sealed;
      EXPECT_TRUE(
          records_text(log, {.from = wanted, .count = 1}).starts_with(std::to_string(wanted)));
      EXPECT_LT(followed.reader.take_bytes(), 32 << 10) << batches << ' ' << is_sealed;
    }
  }
}

TEST(OfflineSearch, AWrongIndexEntryHidesNoRecord) {
  FollowedLog followed;
  followed.fill(40);
  ASSERT_OK(followed.log->roll());
  ASSERT_OK(followed.sim.store().close());
  const PartitionInspector log = followed.reader.open();
  for (const char* suffix : {".index", ".timeindex"}) {
    const std::string path = followed.sim.file(0, suffix);
    const std::vector<std::byte> intact = followed.disk->read_file(path).value();
    ASSERT_GT(intact.size(), 100U);
    for (std::size_t at = 0; at < intact.size(); ++at) {
      std::vector<std::byte> changed = intact;
      changed[at] ^= std::byte{0x90} >> (at % 5);
      ASSERT_OK(followed.disk->write_file(path, changed));
      for (Offset offset = 0; offset < 40; offset += 3)
        ASSERT_EQ(log.offset_for_time(kNow + 10 * offset).value(), offset) << suffix << ' ' << at;
    }
    ASSERT_OK(followed.disk->write_file(path, intact));
  }
}

}  // namespace
}  // namespace oncelog::testing
