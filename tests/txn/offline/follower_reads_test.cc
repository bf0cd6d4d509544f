// The bytes that a follower reads from the journal, the segments and the sidecar.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/forwarding_io.h"
#include "oncelog/journal_view.h"

#include "storage/io/read_only_file.h"
#include "tests/txn/offline/reader_support.h"
#include "txn/internal/partition_follower.h"
#include "txn/offline/batch_cache.h"

namespace oncelog::testing {
namespace {

struct BytesByFile {
  std::int64_t journal = 0;
  std::int64_t segments = 0;
  std::int64_t sidecar = 0;
  std::int64_t others = 0;

  std::int64_t& of(const std::string& path) {
    if (path.ends_with("oncelog.journal")) return journal;
    if (path.ends_with(".log")) return segments;
    return path.ends_with(".sidecar") ? sidecar : others;
  }
};

/// Counts the bytes that reads return.
class MeteredFiles final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (path.ends_with(".log") && before_next_segment_open)
      std::exchange(before_next_segment_open, {})();
    ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, base().open(path, mode));
    return std::shared_ptr<File>(std::make_shared<Metered>(std::move(file), read_.of(path)));
  }
  BytesByFile take() { return std::exchange(read_, {}); }

  std::function<void()> before_next_segment_open;

 private:
  class Metered final : public ReadOnlyFile {
   public:
    Metered(std::shared_ptr<File> file, std::int64_t& count)
        : file_(std::move(file)), count_(count) {}

    Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
      ONCELOG_TRY_ASSIGN(const std::size_t got, file_->read_at(position, into));
      count_ += static_cast<std::int64_t>(got);
      return got;
    }
    Result<FileStat> stat() override { return file_->stat(); }
    Result<bool> is_locked() override { return file_->is_locked(); }
    const std::string& path() const noexcept override { return file_->path(); }

   private:
    const std::shared_ptr<File> file_;
    std::int64_t& count_;
  };

  BytesByFile read_;
};

constexpr std::int64_t kBlockBytes = 4096;
/// With its headers, such a batch fills two blocks of the journal.
constexpr std::int64_t kFollowedBytes = 8000;
/// The header of a batch that was held back, and the samples of a segment that ends with a marker.
constexpr std::int64_t kConfirmingBytes = 400;

/// A running store, and a consumer in another process that has read the first record.
struct MeteredFollower {
  explicit MeteredFollower(bool has_journal, const LogOptions& log_options = {})
      : strategy(has_journal ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog),
        options(log_options) {
    start_store();
    append(1);
    poll();
    poll();
    metered.take();
  }
  void start_store() {
    log.reset();
    store.reset();
    writer = std::make_shared<SimIo>(disk);
    StoreOptions store_options;
    store_options.data_dirs = {"data"};
    store_options.io = writer;
    store_options.driver = Driver::kCaller;
    store_options.commit = strategy;
    store = Store::open(store_options).value();
    log = store->open_log({"t", 0}, options).value();
  }
  void append(int batches) {
    for (int i = 0; i < batches; ++i)
      must_append(*log, make_batch({.value = std::string(kFollowedBytes, 'v')}));
    end += batches;
  }
  void poll() {
    const auto visit = [](const RecordView&) { return true; };
    next = follower.poll()->read({next, Isolation::kReadCommitted}, visit).value();
  }
  /// Each poll finds `batches` new ones. The store writes its segment before every fifth poll.
  BytesByFile follow(int polls, int batches) {
    for (int i = 0; i < polls; ++i) {
      append(batches);
      if (i % 5 == 4) {
        EXPECT_OK(log->flush());
      }
      poll();
      EXPECT_EQ(next, end);
    }
    return metered.take();
  }

  const CommitStrategy strategy;
  const LogOptions options;
  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>();
  std::shared_ptr<SimIo> writer;
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
  SimIo io{disk};
  MeteredFiles metered{io.files()};
  std::shared_ptr<FileSystem> files = with_journal_cache(metered);
  PartitionFollower follower{*files, kReadPartition, {}};
  Offset next = 0;
  Offset end = 0;
};

TEST(FollowerReads, AnIdlePollReadsAFewBlocksWhateverTheLogsSize) {
  for (const int batches : {10, 300}) {
    MeteredFollower reader(true);
    reader.follow(5, batches);
    reader.poll();
    const BytesByFile read = reader.metered.take();

    EXPECT_LE(read.journal, 4 * kBlockBytes) << batches;
    EXPECT_LT(read.segments + read.sidecar + read.others, 1024) << batches;
  }
}

TEST(FollowerReads, ABatchThatBypassesTheJournalIsReadOnce) {
  constexpr int kPolls = 10;
  for (const int batches : {1, 100}) {
    MeteredFollower reader(false);
    const BytesByFile read = reader.follow(kPolls, batches);

    EXPECT_LT(read.segments / kPolls, batches * kFollowedBytes * 5 / 4 + 8 * kBlockBytes)
        << batches;
  }
}

TEST(FollowerReads, AJournaledBatchIsReadOnceFromTheJournal) {
  for (const auto& [polls, batches] : {std::pair(10, 1), std::pair(40, 8), std::pair(10, 50)}) {
    MeteredFollower reader(true);
    const BytesByFile read = reader.follow(polls, batches);

    EXPECT_LE(read.journal / polls, 2 * kBlockBytes * batches * 9 / 8 + 8 * kBlockBytes) << batches;
    EXPECT_LT(read.segments / polls, batches * kFollowedBytes / 5 + kBlockBytes) << batches;
  }
}

TEST(FollowerReads, ATailThatIsWrittenAfterAPollIsComparedOnce) {
  MeteredFollower reader(true);
  reader.append(6);
  const PartitionInspector log = reader.follower.poll().value();
  ASSERT_OK(reader.log->flush());
  const auto bytes_of_a_read = [&] {
    reader.metered.take();
    EXPECT_EQ(records_text(log, {.from = 6}), "6 next 7\n");
    return reader.metered.take().segments;
  };

  EXPECT_GT(bytes_of_a_read(), 6 * kFollowedBytes);
  EXPECT_LT(bytes_of_a_read(), 4 * kBlockBytes);
}

TEST(FollowerReads, ARollCausesNoRereads) {
  for (const int polls : {10, 40}) {
    MeteredFollower reader(true, {.segment_bytes = 200'000});
    const BytesByFile read = reader.follow(polls, 8);

    EXPECT_LE(read.journal / polls, (18 + 8) * kBlockBytes) << polls;
    EXPECT_LT(read.segments / polls, 4 * kBlockBytes) << polls;
    EXPECT_LT((read.sidecar + read.others) / polls, kBlockBytes) << polls;
  }
}

TEST(FollowerReads, ACancelledEntryIsNotReadAtEachPoll) {
  MeteredFollower reader(true);
  reader.append(50);
  ASSERT_OK(reader.log->truncate(40));
  reader.end = 40;
  reader.follow(5, 8);
  const BytesByFile read = reader.follow(4, 1);

  EXPECT_LE(read.journal / 4, 10 * kBlockBytes);
  EXPECT_LT(read.segments / 4, kBlockBytes);
}

TEST(FollowerReads, RecordsThatATransactionHoldsBackAreNotReadAgain) {
  MeteredFollower reader(false);
  must_append(*reader.log, make_batch({7, 0, 0, 1, true}));
  reader.append(100);
  reader.poll();
  ASSERT_EQ(reader.next, 1);
  reader.metered.take();
  must_append(*reader.log, make_marker(7, 0, ControlType::kCommit), as_coordinator());
  reader.poll();

  EXPECT_EQ(reader.next, 103);
  EXPECT_LT(reader.metered.take().segments, 100 * kConfirmingBytes + 2 * kBlockBytes);
}

TEST(FollowerReads, BatchesThatAreTruncatedAfterTheJournalWasReadAreNotShown) {
  MeteredFollower reader(true);
  reader.append(3);
  ASSERT_OK(reader.log->flush());
  reader.metered.before_next_segment_open = [&reader] {
    EXPECT_OK(reader.log->truncate(2));
    // They have the size and the last bytes of the truncated ones.
    for (int i = 0; i < 3; ++i)
      must_append(*reader.log, make_batch({.value = 'w' + std::string(kFollowedBytes - 1, 'v')}));
    EXPECT_OK(reader.log->flush());
  };

  std::string initials;
  ASSERT_OK(reader.follower.poll()->read({}, [&](const RecordView& record) {
    initials += record.value_string().front();
    return true;
  }));
  EXPECT_EQ(initials, "vvwww");
}

TEST(FollowerReads, ATruncationIsNoticedIfTheLogEndsWithTheSameBatchAgain) {
  MeteredFollower reader(true);
  reader.append(2);
  ASSERT_OK(reader.follower.poll());
  ASSERT_OK(reader.log->truncate(1));
  must_append(*reader.log, make_batch({.value = 'w' + std::string(kFollowedBytes - 1, 'v')}));
  reader.append(1);

  std::string initials;
  ASSERT_OK(reader.follower.poll()->read({}, [&](const RecordView& record) {
    initials += record.value_string().front();
    return true;
  }));
  EXPECT_EQ(initials, "vwv");
  reader.metered.take();
  reader.poll();
  reader.metered.take();
  reader.poll();
  EXPECT_LT(reader.metered.take().segments, kFollowedBytes) << "it reloads only once";
}

TEST(FollowerReads, ACachedBatchIsNotShownAfterATruncationThatLeftNoTrace) {
  MeteredFollower reader(true);
  reader.append(2);
  ASSERT_OK(reader.follower.poll());
  ASSERT_OK(reader.log->truncate(1));
  must_append(*reader.log, make_batch({.value = 'w' + std::string(kFollowedBytes - 1, 'v')}));
  reader.append(1);
  ASSERT_OK(reader.store->close());
  std::string initials;
  const auto read = [&] {
    initials.clear();
    return reader.follower.poll()->read({}, [&](const RecordView& record) {
      initials += record.value_string().front();
      return true;
    });
  };

  if (const Result<Offset> stale = read(); !stale.ok()) {
    EXPECT_EQ(stale.error().code, ErrorCode::kNotFound);
    EXPECT_EQ(initials, "v");
    reader.follower.reset();
    ASSERT_OK(read());
  }

  EXPECT_EQ(initials, "vwv");
}

TEST(FollowerReads, AStalePartOfABatchIsNotCorruption) {
  MeteredFollower reader(true);
  const auto append_shifted = [&reader](std::size_t shift) {
    for (const std::size_t bytes : {1000 + shift, 20'000 - shift, std::size_t{9000}})
      must_append(*reader.log, make_batch({.value = std::string(bytes, 'v')}));
  };
  append_shifted(0);
  ASSERT_OK(reader.follower.poll());
  ASSERT_OK(reader.log->truncate(1));
  append_shifted(100);
  ASSERT_OK(reader.store->close());

  const auto read = reader.follower.poll()->read({}, [](const RecordView&) { return true; });

  ASSERT_FALSE(read.ok());
  EXPECT_EQ(read.error().code, ErrorCode::kNotFound);
  reader.follower.reset();
  reader.poll();
  EXPECT_EQ(reader.next, 4);
}

TEST(FollowerReads, ARestartOfTheStoreDoesNotReloadTheLog) {
  MeteredFollower reader(true);
  reader.follow(4, 50);
  reader.writer->kill();
  reader.poll();
  reader.start_store();
  reader.poll();

  EXPECT_LT(reader.metered.take().segments, 200 * kFollowedBytes / 10);
}

TEST(FollowerReads, OnlyTheAppendedPartOfTheSidecarIsRead) {
  MeteredFollower reader(false);
  const auto save_and_poll = [&reader](int batches) {
    reader.append(batches);
    for (int second = 0; second < 30; ++second) {  // an idle log saves its sidecar
      reader.writer->clock().advance_ms(1000);
      while (reader.store->poll() > 0) {
      }
    }
    reader.poll();
    return reader.metered.take().sidecar;
  };
  ASSERT_GT(save_and_poll(500), kBlockBytes);
  const std::int64_t appended = save_and_poll(1);

  EXPECT_GT(appended, 0);
  EXPECT_LT(appended, 1024);
}

TEST(FollowerReads, BatchesThatHaveLeftTheCacheAreReadFromTheSegment) {
  constexpr std::size_t kLargeBytes = 900'000;
  constexpr auto kBatches = static_cast<Offset>(BatchCache::kBytesMax / kLargeBytes + 3);
  MeteredFollower reader(false);
  for (Offset i = 0; i < kBatches; ++i)
    must_append(*reader.log, make_batch({.value = std::string(kLargeBytes, 'v')}));
  reader.poll();

  EXPECT_EQ(reader.next, 1 + kBatches);
  EXPECT_GT(reader.metered.take().segments, (kBatches + 2) * std::int64_t{kLargeBytes});
}

}  // namespace
}  // namespace oncelog::testing
