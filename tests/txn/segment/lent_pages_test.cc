// Bytes that `sendfile` has queued stay intact when their segment is truncated or removed.
#include <fcntl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/io/disk_share.h"
#include "storage/io/unique_fd.h"
#include "tests/support/assert_ok.h"
#include "tests/support/golden.h"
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

TEST_F(LentPages, CannotBeEvicted) {
  const std::shared_ptr<File> file = create_file(10'000);
  SlowPeer peer({file, 0, 10'000});

  EXPECT_FALSE(evict_page(*file, 5'000).value());

  EXPECT_TRUE(peer.receives_what_was_sent());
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
