// Corruption that only a real page cache can hide, with and without the calls that inspect it.
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>

#include "storage/io/page_cache.h"
#include "storage/segment/file_names.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/thread_filter.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kBatchBytes = 64 << 10;
constexpr int kBatches = 128;

long blocks_read() {
  struct rusage usage {};
  ::getrusage(RUSAGE_SELF, &usage);
  return usage.ru_inblock;  // NOLINT(cppcoreguidelines-pro-type-union-access)
}

/// A log with one sealed segment of 8 MiB.
class RealDisk : public ::testing::TestWithParam<Filter> {
 protected:
  void SetUp() override {
    store_ = Store::open({.data_dirs = {directory_.path("data")},
                          .driver = Driver::kCaller,
                          .background = false,
                          .reserve_bytes = 0})
                 .value();
    log_ = store_->open_log({"t", 0}, {.durability = Durability::kWritten}).value();
    for (int i = 0; i < kBatches; ++i)
      must_append(*log_, make_batch({.value = std::string(kBatchBytes, 'v')}));
    ASSERT_OK(log_->roll());
    ASSERT_OK(log_->flush());
    fd_ = ::open((log_->directory() + '/' + file_name(FileKind::kLog, 0)).c_str(),
                 O_RDWR | O_CLOEXEC);
    evict(0, 0);
    const long before = blocks_read();
    ASSERT_OK(fetch_all());
    if (blocks_read() == before) GTEST_SKIP() << "TMPDIR is not on a block device";
  }
  void TearDown() override { ::close(fd_); }

  void evict(std::int64_t position, std::int64_t bytes) const {
    ASSERT_EQ(::fdatasync(fd_), 0);
    ASSERT_EQ(::posix_fadvise(fd_, position, bytes, POSIX_FADV_DONTNEED), 0);
  }
  Result<FetchPage> fetch_all() {
    return log_->fetch({.offset = 0,
                        .bytes_max = 2 * kBatchBytes * kBatches,
                        .file_ranges_only = true,
                        .range_check = RangeCheck::kWhenInDoubt},
                       buffer_);
  }

  test::TempDirectory directory_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
  FetchBuffer buffer_;
  int fd_ = -1;
};
INSTANTIATE_TEST_SUITE_P(Filters, RealDisk,
                         ::testing::Values(Filter::kNone, Filter::kNoMincoreOrCachestat));

TEST_P(RealDisk, AFetchVerifiesARangeWhoseMiddleComesFromTheDisk) {
  constexpr std::int64_t kMiddle = 5 << 20;
  ASSERT_EQ(::pwrite(fd_, "!", 1, kMiddle), 1);
  evict(4 << 20, 2 << 20);  // the largest unit of the page cache

  run_under(GetParam(), [&] { EXPECT_LE(fetch_all().value().bytes, kMiddle); });
}

TEST_P(RealDisk, ACachedRangeIsResident) {
  run_under(GetParam(), [&] { EXPECT_TRUE(is_range_resident(fd_, 100, 3 << 20)); });
}

TEST_P(RealDisk, ACachedRangeCountsAsCached) {
  run_under(GetParam(), [&] { EXPECT_NE(count_cached_pages(fd_, 0, 4096), 0); });
}

using ScrubOnRealDisk = RealDisk;

TEST_F(ScrubOnRealDisk, ReadsTheDeviceAlthoughTheSegmentIsCached) {
  const long before = blocks_read();

  const ScrubReport report = log_->scrub().value();

  EXPECT_TRUE(report.findings.empty());
  EXPECT_GE((blocks_read() - before) * 512, kBatches * kBatchBytes);
}

}  // namespace
}  // namespace oncelog::testing
