// Bytes that `sendfile` has queued stay intact when their segment is truncated or removed.
#include <fcntl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/io/disk_share.h"
#include "storage/io/page_cache.h"
#include "storage/io/unique_fd.h"
#include "tests/storage/io/sandbox.h"
#include "tests/support/assert_ok.h"
#include "tests/support/golden.h"
#include "tests/support/thread_filter.h"
#include "tests/txn/datadir/full_disk_support.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// A pipe that borrows the pages of a file range, as a socket does until its peer reads them.
class SlowPeer {
 public:
  explicit SlowPeer(const FileRange& range) : sent_(static_cast<std::size_t>(range.bytes)) {
    std::array<int, 2> ends{};
    EXPECT_EQ(::pipe2(ends.data(), O_NONBLOCK), 0);
    read_end_ = UniqueFd(ends[0]);
    const UniqueFd write_end(ends[1]);
    EXPECT_EQ(range.file->read_at(range.position, sent_).value(), sent_.size());
    off_t position = range.position;
    EXPECT_EQ(::sendfile(write_end.get(), range.file->native_handle(), &position, sent_.size()),
              range.bytes);
  }

  bool receives_what_was_sent() {
    std::vector<std::byte> received(sent_.size());
    return ::read(read_end_.get(), received.data(), received.size()) == std::ssize(sent_) &&
           received == sent_;
  }

 private:
  std::vector<std::byte> sent_;
  UniqueFd read_end_;
};

FileRange first_range(const Log& log) {
  FetchBuffer buffer;
  const FetchPage page = log.fetch({.file_ranges_only = true}, buffer).value();
  return page.file_ranges().front();
}

class LentPages : public ::testing::Test {
 protected:
  std::shared_ptr<File> create_file(std::int64_t size) {
    std::shared_ptr<File> file = io_->files().open(path_, OpenMode::kCreate).value();
    const std::vector<std::byte> bytes(static_cast<std::size_t>(size), std::byte{'x'});
    EXPECT_OK(file->write_at(0, bytes));
    return file;
  }

  test::TempDirectory directory_;
  std::shared_ptr<Io> io_ = make_system_io().value();
  std::string path_ = directory_.string() + "/segment";
};

TEST_F(LentPages, SurviveTheGradualRemovalOfTheirFile) {
  const std::int64_t piece = removal_piece_bytes();
  SlowPeer peer({create_file(2 * piece + 1000), piece - 8192, 16384});

  ASSERT_OK(remove_throttled(io_->files(), path_));

  EXPECT_TRUE(peer.receives_what_was_sent());
}

class PageEviction : public LentPages, public ::testing::WithParamInterface<Filter> {
 protected:
  static constexpr std::int64_t kFileBytes = 4 << 20;

  static bool evicts(File& file, std::int64_t position) {
    bool is_evicted = false;
    run_under(GetParam(), [&] { is_evicted = evict_page(file, position).value(); });
    return is_evicted;
  }
  static void drop_cache(File& file) {
    ASSERT_OK(file.sync());
    ASSERT_EQ(::posix_fadvise(file.native_handle(), 0, 0, POSIX_FADV_DONTNEED), 0);
  }
};
INSTANTIATE_TEST_SUITE_P(Filters, PageEviction,
                         ::testing::Values(Filter::kNone, Filter::kNoMincoreOrCachestat));

TEST_P(PageEviction, FailsForALentPageThatIsDirtyOrClean) {
  const std::shared_ptr<File> file = create_file(10'000);
  SlowPeer peer({file, 0, 10'000});

  EXPECT_FALSE(evicts(*file, 5'000));
  ASSERT_OK(file->sync());
  EXPECT_FALSE(evicts(*file, 5'000));

  EXPECT_TRUE(peer.receives_what_was_sent());
}

// The neighbours of the lent page are evicted, so any read-ahead of the probe would reach the disk.
TEST_P(PageEviction, FailsForALentPageThatReadAheadLoaded) {
  const std::shared_ptr<File> file = create_file(kFileBytes);
  drop_cache(*file);
  for (std::int64_t position = 0; position < 256 << 10; position += 4096) {
    SlowPeer peer({file, position, 4096});
    EXPECT_FALSE(evicts(*file, position + 100)) << position;
  }
}

// A folio can be larger than the lent range, so the result depends on the file system.
TEST_P(PageEviction, AllowsOnlyATruncationThatLeavesLentBytesIntact) {
  for (const std::int64_t size : {100, 4096, 60'000, 65'536, 70'000}) {
    const std::shared_ptr<File> file = create_file(kFileBytes);
    SlowPeer peer({file, 68'000, 30'000});

    if (evicts(*file, size)) {
      ASSERT_OK(file->truncate(size));
    }

    EXPECT_TRUE(peer.receives_what_was_sent()) << size;
  }
}

TEST_P(PageEviction, SucceedsOnceThePeerHasReadThePage) {
  const std::shared_ptr<File> file = create_file(kFileBytes);
  drop_cache(*file);
  if (probe_by_reading(file->native_handle(), 0, 1) != CacheProbe::kMiss)
    GTEST_SKIP() << "TMPDIR is not on a block device";
  SlowPeer peer({create_file(kFileBytes), 0, 10'000});
  ASSERT_TRUE(peer.receives_what_was_sent());

  EXPECT_TRUE(evicts(*file, 5'000));
}

TEST_F(LentPages, AreNotReportedAsEvictedIfAFilterRefusesTheProbe) {
  const std::shared_ptr<File> file = create_file(10'000);
  SlowPeer peer({file, 0, 10'000});
  for (const long call : {SYS_preadv2, SYS_getrusage}) {
    for (const int error : {EAGAIN, EPERM, ENOSYS, EOPNOTSUPP}) {
      run_under(Filter::kNoMincoreOrCachestat, [&] {
        refuse_call(call, error);
        EXPECT_FALSE(evict_page(*file, 5'000).value()) << call << ' ' << error;
      });
    }
  }
}

TEST_F(LentPages, SurviveATruncationOfTheLogAlsoAfterAReload) {
  for (const bool reload_first : {false, true}) {
    const auto store = Store::open({.data_dirs = {directory_.string()}}).value();
    const auto log = store->open_log({"t", reload_first ? 1 : 0}, LogOptions{}).value();
    for (int i = 0; i < 3; ++i)
      must_append(*log, make_batch({}));
    SlowPeer peer(first_range(*log));
    must_append(*log, make_batch({}));
    ASSERT_OK(log->truncate(reload_first ? 3 : 4));

    ASSERT_OK(log->truncate(1));
    must_append(*log, make_batch({.value = "other"}));

    EXPECT_TRUE(peer.receives_what_was_sent()) << reload_first;
    EXPECT_OK(store->close());
  }
}

TEST(ReleasedFileRange, DoesNotMakeATruncationWaitForSpace) {
  TimedStore store;
  const std::shared_ptr<Log> log = store.open_log();
  for (int i = 0; i < 20; ++i)
    must_append(*log, make_batch({.value = std::string(100'000, 'x')}));
  store.pass_ms(5'000);
  ASSERT_GT(first_range(*log).bytes, 0);
  store.fill(100'000);

  const Status truncated = log->truncate(15);

  ASSERT_OK(truncated);
  EXPECT_EQ(log->offsets().log_end, 15);
}

}  // namespace
}  // namespace oncelog::testing
