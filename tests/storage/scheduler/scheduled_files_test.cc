// The work of a store passes through the scheduler of a real device.
#include "storage/scheduler/scheduled_files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <future>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "storage/io/page_cache.h"
#include "storage/io/unique_fd.h"
#include "storage/segment/file_names.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kValueBytes = 16 << 10;
constexpr std::int64_t kLogBytes = 256 * kValueBytes;

/// A store with a journal, and a log with one sealed segment of 4 MiB.
class ScheduledStore : public ::testing::Test {
 protected:
  void SetUp() override {
    store_ = Store::open({.data_dirs = {directory_.path("a"), directory_.path("b")},
                          .commit = CommitStrategy::kSharedJournal,
                          .reserve_bytes = 0})
                 .value();
    log_ = store_->open_log(name_, {.file_delete_delay_ms = 0, .cleanup_compact = true}).value();
    ASSERT_OK(store_->move_log(name_, directory_.path("a")));
    for (std::int64_t i = 0; i < kLogBytes / kValueBytes; ++i)
      put(*log_, std::to_string(i / 2), std::string(kValueBytes, 'v'));
    ASSERT_OK(log_->roll());
    ASSERT_OK(log_->flush());
    const std::string path = log_->directory() + '/' + file_name(FileKind::kLog, 0);
    segment_.reset(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  }

  std::int64_t bytes_of(IoClass kind) const {
    const auto index = static_cast<std::size_t>(kind);
    return static_cast<std::int64_t>(store_->metrics().background.at(index).bytes);
  }
  /// Not `is_range_resident`, which loads the page that it asks about under a seccomp filter.
  bool is_cached(std::int64_t position) const {
    const std::int64_t start = position - position % ::sysconf(_SC_PAGESIZE);
    void* const page = ::mmap(nullptr, 1, PROT_NONE, MAP_SHARED, segment_.get(), start);
    unsigned char state = 0;
    EXPECT_EQ(::mincore(page, 1, &state), 0);
    ::munmap(page, 1);
    return (state & 1) != 0;
  }
  /// False on a file system that is only in memory.
  bool evict() const {
    return test::eventually([this] {
      ::posix_fadvise(segment_.get(), 0, 0, POSIX_FADV_DONTNEED);
      return !is_cached(0) && !is_cached(kLogBytes - 1);
    });
  }

  const TopicPartition name_{"t", 0};
  test::TempDirectory directory_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
  UniqueFd segment_;
  FetchBuffer buffer_;
};

TEST_F(ScheduledStore, CountsTheWritesThatFollowAppends) {
  EXPECT_GT(bytes_of(IoClass::kCreation), 0);
  EXPECT_TRUE(test::eventually([this] { return bytes_of(IoClass::kCheckpoints) > 0; }));
  EXPECT_TRUE(test::eventually([this] {
    put(*log_, "key", std::string(kValueBytes, 'v'));
    return bytes_of(IoClass::kTails) > 0;
  }));
  EXPECT_NE(
      store_->metrics_text().value().find("oncelog_background_requests_total{class=\"tails\"}"),
      std::string::npos);
}

TEST_F(ScheduledStore, ACachedFetchTakesNoTurn) {
  ASSERT_OK(log_->fetch({.bytes_max = kLogBytes}, buffer_));
  const std::int64_t before = bytes_of(IoClass::kReads);

  ASSERT_OK(log_->fetch({.bytes_max = kLogBytes}, buffer_));

  EXPECT_EQ(bytes_of(IoClass::kReads), before);
}

TEST_F(ScheduledStore, ALargeUncachedFetchIsScheduled) {
  if (!evict()) GTEST_SKIP() << "TMPDIR is not on a block device";

  ASSERT_OK(log_->fetch({.bytes_max = 1 << 20}, buffer_));

  EXPECT_GE(bytes_of(IoClass::kReads), 1 << 20);
}

TEST_F(ScheduledStore, ALoneSequentialReaderLoadsItsNextPages) {
  if (!evict()) GTEST_SKIP() << "TMPDIR is not on a block device";

  // Refused at first, because of the recent commits.
  EXPECT_TRUE(test::eventually([this] {
    FetchRequest request{.bytes_max = 512 << 10};
    for (int page = 0; page < 3; ++page)
      request.offset = log_->fetch(request, buffer_).value().next_offset;
    return is_range_resident(segment_.get(), 3 << 20, 1);
  }));
}

TEST_F(ScheduledStore, AnAsynchronousFetchLeavesNoReadAheadToItsCaller) {
  if (!evict()) GTEST_SKIP() << "TMPDIR is not on a block device";
  FetchRequest request{.bytes_max = 1};
  std::promise<Status> loaded;
  ASSERT_FALSE(log_->fetch_async(
      request, buffer_, [&](const Result<FetchPage>& page) { loaded.set_value(page.status()); }));
  ASSERT_OK(loaded.get_future().get());

  while (const auto page = log_->try_fetch(request, buffer_)) {
    request.offset = page->value().next_offset;
    ASSERT_LT(request.offset, 64) << "reading cached batches has loaded later ones";
  }

  EXPECT_GT(request.offset, 0);
  // Under a seccomp filter, the last attempt starts to load the batch that it asked for.
  EXPECT_FALSE(is_cached(bytes_of(IoClass::kReads) + 2 * kValueBytes));
}

TEST_F(ScheduledStore, CountsMaintenanceByClass) {
  ASSERT_OK(log_->scrub());
  EXPECT_GE(bytes_of(IoClass::kScrub), kLogBytes);

  ASSERT_OK(store_->move_log(name_, directory_.path("b")));
  const std::int64_t moved = bytes_of(IoClass::kCopy);
  EXPECT_GE(moved, kLogBytes);

  ASSERT_OK(log_->compact());
  EXPECT_GE(bytes_of(IoClass::kCompaction), kLogBytes / 2);
  EXPECT_TRUE(test::eventually([this] { return bytes_of(IoClass::kRemoval) >= kLogBytes; }));

  ASSERT_OK(log_->checkpoint_to(directory_.path("backup")));
  EXPECT_GT(bytes_of(IoClass::kCopy), moved);
}

TEST(ScheduledFiles, ReadBackWhatWasWrittenInAnyOrder) {
  const test::TempDirectory directory;
  const std::shared_ptr<Io> io = make_system_io().value();
  ScheduledFiles files(io->files(), IoClass::kCopy);
  std::vector<std::byte> bytes((3 << 20) + 123);
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<std::byte>(i % 251);
  const auto file = files.open(directory.path("file"), OpenMode::kCreate).value();

  ASSERT_OK(file->write_at(1000, std::span(bytes).subspan(1000)));
  ASSERT_OK(file->write_at(0, std::span(bytes).first(1000)));
  ASSERT_OK(file->sync());
  ::posix_fadvise(file->native_handle(), 0, 0, POSIX_FADV_DONTNEED);

  std::vector<std::byte> read(4 << 20);
  read.resize(file->read_at(0, read).value());
  EXPECT_TRUE(read == bytes);
}

}  // namespace
}  // namespace oncelog::testing
