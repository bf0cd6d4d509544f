// After a crash, the logs' small files are loaded concurrently with the replay of the journal.
#include <atomic>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/forwarding_io.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/store/many_logs.h"

namespace oncelog::testing::replay_prefetch_test {
namespace {

/// Holds the prefetch in its listing of the data directory until the replay opens the journal.
/// Meanwhile that open fails with `journal_errno`, unless it is 0.
class MeetingIo final : public ForwardingIo, private ForwardingFileSystem {
 public:
  MeetingIo(const std::shared_ptr<Io>& inner, int journal_errno)
      : ForwardingIo(inner), ForwardingFileSystem(inner->files()), journal_errno_(journal_errno) {}
  FileSystem& files() override { return *this; }

  std::atomic<bool> has_met{false};
  std::atomic<bool> is_prefetching{false};

 private:
  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    if (std::this_thread::get_id() != opener_ && !has_met) {
      is_prefetching = true;
      EXPECT_TRUE(test::eventually([this] { return has_met.load(); }));
      std::this_thread::sleep_for(std::chrono::milliseconds(50));  // longer than retries take
      is_prefetching = false;
    }
    return ForwardingFileSystem::list(directory);
  }
  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (!path.ends_with(".journal")) return ForwardingFileSystem::open(path, mode);
    EXPECT_TRUE(test::eventually([this] { return has_met || is_prefetching; }));
    const bool is_first = !has_met.exchange(true);
    if (journal_errno_ == 0 || (!is_first && !is_prefetching))
      return ForwardingFileSystem::open(path, mode);
    Error error = make_error(ErrorCode::kIo, "injected");
    error.sys_errno = journal_errno_;
    return error;
  }

  const std::thread::id opener_ = std::this_thread::get_id();
  const int journal_errno_;
};

class ReplayPrefetch : public ::testing::Test {
 protected:
  static constexpr int kLogs = 70;

  /// Copies a running store, whose journal has records of every log.
  void SetUp() override {
    const std::string live = directory_.path("live");
    const auto store = Store::open(options_for(live)).value();
    const ManyLogs logs = must_open(store->create_logs(new_logs(kLogs)));
    append_to_all(*store, logs);
    append_to_all(*store, logs);
    std::filesystem::copy(live, crashed_, std::filesystem::copy_options::recursive);
  }
  static StoreOptions options_for(const std::string& directory) {
    return {.data_dirs = {directory},
            .driver = Driver::kCaller,
            .background = false,
            .commit = CommitStrategy::kSharedJournal,
            .reserve_bytes = 0};
  }
  Result<std::shared_ptr<Store>> open_crashed(int journal_errno) {
    StoreOptions options = options_for(crashed_);
    options.io = io_ = std::make_shared<MeetingIo>(make_system_io().value(), journal_errno);
    Result<std::shared_ptr<Store>> opened = Store::open(options);
    EXPECT_TRUE(io_->has_met);
    EXPECT_FALSE(io_->is_prefetching);
    return opened;
  }
  static void expect_all_records(const Result<std::shared_ptr<Store>>& store) {
    ASSERT_OK(store);
    const ManyLogs logs = must_open((*store)->open_logs(nullptr));
    EXPECT_EQ(std::ssize(logs), kLogs);
    for (const auto& log : logs)
      EXPECT_EQ(log->offsets().log_end, 2);
  }

  const test::TempDirectory directory_;
  const std::string crashed_ = directory_.path("crashed");
  std::shared_ptr<MeetingIo> io_;
};

TEST_F(ReplayPrefetch, OverlapsTheReplayAndEndsBeforeTheOpenReturns) {
  expect_all_records(open_crashed(0));
}

TEST_F(ReplayPrefetch, EndsBeforeAFailedOpenReturns) {
  EXPECT_ERROR(ErrorCode::kIo, open_crashed(EIO));
}

TEST_F(ReplayPrefetch, GivesWayToAReplayThatLacksDescriptors) {
  expect_all_records(open_crashed(EMFILE));
}

}  // namespace
}  // namespace oncelog::testing::replay_prefetch_test
