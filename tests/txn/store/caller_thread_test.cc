// A blocking call submits nothing to io_uring, whose completions would interrupt the later system
// calls of its thread.
#include <sys/socket.h>
#include <sys/time.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "storage/io/unique_fd.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/store/many_logs.h"

namespace oncelog::testing {
namespace {

/// Waits for a socket as a server with a read timeout does. Returns whether that was interrupted.
bool is_receive_interrupted() {
  std::array<int, 2> pair{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, pair.data()), 0);
  const UniqueFd own(pair[0]);
  const UniqueFd peer(pair[1]);
  const timeval timeout{0, 1000};
  EXPECT_EQ(::setsockopt(own.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout), 0);
  char byte = 0;
  return ::recv(own.get(), &byte, 1, 0) < 0 && errno == EINTR;
}

class CallerThread : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  ManyLogs open(Driver driver) {
    StoreOptions options{.data_dirs = {directory_.string()}, .driver = driver};
    options.commit = GetParam();
    store_ = Store::open(options).value();
    return must_open(store_->create_logs(new_logs(4)));
  }

  test::TempDirectory directory_;
  std::shared_ptr<Store> store_;
};

TEST_P(CallerThread, SubmitsNothingToTheRingInAnyBlockingCall) {
  const ManyLogs logs = open(Driver::kCaller);
  Log& log = *logs.at(0);
  const std::vector<std::function<Status()>> calls = {
      [&] { return log.append(make_batch({})).status(); },
      [&] { return log.append(make_batch({.value = std::string(500 << 10, 'x')})).status(); },
      [&] { return log.flush(); },
      [&] { return log.roll().status(); },
      [&] { return log.scrub({}).status(); },
      [&] { return store_->checkpoint(); },
      [&] { return store_->close(); }};

  for (const std::function<Status()>& call : calls) {
    for (const std::shared_ptr<Log>& other : logs)  // nothing polls, so `call` starts these
      other->append(make_batch({}), {}, [](const Result<AppendResult>&) {});
    std::thread([&] { EXPECT_OK(call()); }).join();
  }

  const StoreMetrics metrics = store_->metrics();
  EXPECT_EQ(metrics.writes.ring + metrics.syncs.ring, 0U);
  EXPECT_GT(metrics.writes.worker + metrics.syncs.worker, 0U);
}

TEST_P(CallerThread, IsNotInterruptedAfterABlockingAppend) {
  const ManyLogs logs = open(Driver::kOwnThread);
  std::atomic<int> interrupted = 0;
  std::vector<std::thread> threads;

  for (const std::shared_ptr<Log>& log : logs) {
    threads.emplace_back([&interrupted, log] {
      for (int i = 0; i < 100; ++i) {
        must_append(*log, make_batch({}));
        if (is_receive_interrupted()) ++interrupted;
      }
    });
  }
  for (std::thread& thread : threads)
    thread.join();

  EXPECT_EQ(interrupted, 0);
}

TEST_P(CallerThread, MayExitAfterAPoll) {
  const ManyLogs logs = open(Driver::kCaller);
  constexpr int kAppends = 100;
  int acknowledged = 0;

  for (int i = 0; i < kAppends; ++i) {
    bool is_done = false;
    logs.at(0)->append(make_batch({}), {}, [&](const Result<AppendResult>& result) {
      acknowledged += result.ok() ? 1 : 0;
      is_done = true;
    });
    std::thread([this] { store_->poll(); }).join();
    while (!is_done)
      store_->poll(-1);
  }

  EXPECT_EQ(acknowledged, kAppends);
}

INSTANTIATE_TEST_SUITE_P(Commits, CallerThread,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

}  // namespace
}  // namespace oncelog::testing
