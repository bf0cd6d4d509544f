// A broker's fetches from real files: their system calls, and a file that is partly evicted.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <tuple>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "storage/io/unique_fd.h"
#include "tests/storage/io/sandbox.h"
#include "tests/support/assert_ok.h"
#include "tests/support/stored_batches.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/cost/call_counter.h"

namespace oncelog::testing::fetch_call_cost_test {
namespace {

enum class Contents : std::uint8_t { kPlain, kEpochs, kVerdicts, kGaps, kLegacy };

/// One segment of 8 MB in batches of 1 kB, as Kafka would have left it.
class RealSegment {
 public:
  explicit RealSegment(Contents contents) {
    std::filesystem::create_directory(directory_.path("t-0"));
    std::ofstream out(path(), std::ios::binary);
    for (Offset i = 0; i < 8000; ++i) {
      last_ = contents == Contents::kGaps ? 3 * i : i;
      const bool is_legacy = contents == Contents::kLegacy && i % 2 == 0;
      const std::vector<std::byte> batch =
          (is_legacy ? stored_legacy_batch : stored_batch)(last_, 930);
      out.write(reinterpret_cast<const char*>(batch.data()), std::ssize(batch));
    }
    request_ = {.verdicts = contents == Contents::kVerdicts,
                .file_ranges_only = true,
                .range_check = RangeCheck::kWhenInDoubt,
                .verify_epochs = contents == Contents::kEpochs};
  }

  /// Also reads the whole log, so that it counts as verified.
  void open() {
    StoreOptions options;
    options.data_dirs = {directory_.string()};
    options.io = make_system_io({.backend = IoBackend::kPosix}).value();
    options.driver = Driver::kCaller;
    options.background = false;
    store_ = Store::open(options).value();
    log_ = store_->open_log({"t", 0}).value();
    FetchRequest all = request_;
    all.bytes_max = 16 << 20;
    static_cast<void>(log_->fetch(all, buffer_).value());
  }
  FetchRequest ranges_at(Offset offset) const {
    FetchRequest request = request_;
    request.offset = offset;
    return request;
  }
  std::string path() const { return directory_.path("t-0/00000000000000000000.log"); }
  Offset last() const { return last_; }
  const Log& log() const { return *log_; }

 private:
  const test::TempDirectory directory_;
  Offset last_ = 0;
  FetchRequest request_;
  FetchBuffer buffer_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

class FetchCalls : public ::testing::TestWithParam<std::tuple<Contents, bool>> {};

TEST_P(FetchCalls, OfACachedLogAreFew) {
  RealSegment segment(std::get<Contents>(GetParam()));
  const bool is_legacy = std::get<Contents>(GetParam()) == Contents::kLegacy;
  const bool has_filter = std::get<bool>(GetParam());
  const auto counts = count_all_calls([&] {
    segment.open();
    if (has_filter) refuse_call(SYS_acct, EPERM);
    FetchBuffer large;
    FetchBuffer small;
    // Under a filter, some file systems cannot say what is cached.
    if (!segment.log().try_fetch({.offset = 1}, small)) ::_exit(kSandboxSkipped);
    next_count();
    next_count();
    const auto ranges = segment.log().try_fetch(segment.ranges_at(2001), large);
    next_count();
    const bool is_small = segment.log().file_bytes_from(segment.last(), 1 << 20) <= 64 << 10;
    // A broker copies a small remainder, unless it has legacy batches.
    const auto rest = segment.log().try_fetch(
        is_legacy ? segment.ranges_at(segment.last() - 1) : FetchRequest{.offset = segment.last()},
        small);
    next_count();
    return ranges && ranges->value().bytes > 1'040'000 && is_small && rest &&
           rest->value().next_offset == segment.last() + 1;
  });
  if (!counts) GTEST_SKIP() << "cannot trace a child process, or ask what is cached";

  ASSERT_EQ(counts->size(), 4U);
  const std::size_t of_counting = counts->at(0);
  EXPECT_LE(counts->at(1) - of_counting, 50U);  // sending takes up to ten more
  const std::size_t of_copy = has_filter || ::prctl(PR_GET_SECCOMP) > 0 ? 10 : 6;
  const std::size_t of_look_back = is_legacy ? 2 : 0;  // a file range checks its first base offset
  EXPECT_LE(counts->at(2) - of_counting, of_copy + of_look_back);
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutSeccomp, FetchCalls,
                         ::testing::Combine(::testing::Values(Contents::kPlain, Contents::kEpochs,
                                                              Contents::kVerdicts, Contents::kGaps,
                                                              Contents::kLegacy),
                                            ::testing::Bool()));

TEST(CopiedPage, IsRefusedAtALegacyBatchIfItMayNotConvert) {
  RealSegment segment(Contents::kLegacy);
  segment.open();
  FetchBuffer buffer;
  const Offset legacy = segment.last() - 1;

  EXPECT_ERROR(ErrorCode::kUnsupportedFormat,
               segment.log().fetch({.offset = legacy - 1, .convert_legacy = false}, buffer));
  EXPECT_OK(segment.log().fetch({.offset = legacy + 1, .convert_legacy = false}, buffer));
  EXPECT_EQ(segment.log().fetch({.offset = legacy - 1}, buffer).value().batches().size(), 3U);
}

TEST(PartlyEvictedSegment, IsVerifiedAndMakesAFetchWait) {
  constexpr off_t kEvicted = 4 << 20;  // aligned, because the kernel keeps large pages whole
  RealSegment segment(Contents::kPlain);
  segment.open();
  const auto batch_size = std::ssize(stored_batch(0, 930));
  const Offset corrupt = kEvicted / batch_size + 100;
  const UniqueFd file(::open(segment.path().c_str(), O_RDWR | O_CLOEXEC));
  ASSERT_EQ(::pwrite(file.get(), "x", 1, corrupt * batch_size + 500), 1);
  ASSERT_EQ(::fsync(file.get()), 0);
  FetchBuffer buffer;
  if (!segment.log().try_fetch(segment.ranges_at(1), buffer)) GTEST_SKIP() << "nothing is cached";
  ASSERT_EQ(::posix_fadvise(file.get(), kEvicted, 2 << 20, POSIX_FADV_DONTNEED), 0);
  const auto probe = make_system_io().value()->files().open(segment.path(), OpenMode::kRead);
  if (probe.value()->is_resident(kEvicted + (1 << 20), 1)) GTEST_SKIP() << "cannot evict pages";

  EXPECT_FALSE(segment.log().try_fetch(segment.ranges_at(corrupt - 500), buffer));
  EXPECT_EQ(segment.log().fetch(segment.ranges_at(corrupt - 501), buffer).value().next_offset,
            corrupt);
  EXPECT_ERROR(ErrorCode::kDamaged, segment.log().fetch(segment.ranges_at(corrupt), buffer));
}

}  // namespace
}  // namespace oncelog::testing::fetch_call_cost_test
