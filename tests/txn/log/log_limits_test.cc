// Queues of a log that have an end, and options that take effect while it is open.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"
#include "txn/log/append/long_polls.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

// A long poll whose caller gave up stays with the log; on one that gets nothing they were without
// end.
TEST(LogLimits, TheOldestOfTooManyLongPollsIsSentAway) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log();
  std::vector<std::size_t> sent_away;
  for (std::size_t i = 0; i <= LongPolls::kPollsMax; ++i) {
    log->when(0, Isolation::kReadUncommitted, [&sent_away, i](const Status& status) {
      if (!status.ok() && status.error().code == ErrorCode::kBusy) sent_away.push_back(i);
    });
  }

  while (store.store().poll() > 0) {
  }

  EXPECT_EQ(sent_away, std::vector<std::size_t>{0});
}

// What came while the log was loaded anew waited in memory, however much it was.
TEST(LogLimits, AppendsThatWaitForATruncationAreBoundedToo) {
  LogOptions options;
  options.queue_bytes_max = 4096;
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(options);
  must_append(*log, make_batch({}));
  const std::shared_ptr<LogCore> core = StoreCore::of(store.store())->find({"t", 0}).open;
  bool cut = false;
  core->shard().post([&] { core->truncate({0}, [&](const Status&) { cut = true; }); });
  int stored = 0;
  int refused = 0;
  bool refused_before_the_cut = false;
  for (int i = 0; i < 100; ++i) {
    log->append(make_batch({.value = std::string(1000, 'x')}), {},
                [&](const Result<AppendResult>& result) {
                  ++(result.ok() ? stored : refused);
                  if (!result.ok() && !cut) refused_before_the_cut = true;
                  EXPECT_TRUE(result.ok() || result.error().code == ErrorCode::kBusy);
                });
  }

  for (int i = 0; i < 1000 && stored + refused < 100; ++i)
    store.store().poll();

  EXPECT_EQ(stored + refused, 100);
  EXPECT_GT(stored, 0);
  EXPECT_LT(stored, 10);
  EXPECT_TRUE(refused_before_the_cut);
}

// A coordinator opens logs that are open already, with the options of the one who opened them.
TEST(LogLimits, ALogThatBecomesCompactedHasNoGapsAnyMore) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  for (int i = 0; i < 3; ++i) {
    must_append(*log, make_batch({}));
    ASSERT_TRUE(log->roll().ok());
  }
  log.reset();
  ASSERT_TRUE(store.store().close().ok());
  for (const std::string& path : store.disk().paths()) {
    const bool goes = path.ends_with(".snapshot") || path.ends_with(".sidecar") ||
                      path.find("/00000000000000000001.") != std::string::npos;
    if (goes) {
      ASSERT_TRUE(store.disk().remove_file(path).ok());
    }
  }
  store.open();
  log = store.open_log();
  FetchBuffer buffer;
  ASSERT_EQ(log->fetch({.offset = 1}, buffer).error().code, ErrorCode::kOffsetGap);
  LogOptions options;
  options.cleanup_compact = true;

  ASSERT_TRUE(log->set_options(options).ok());

  EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), (Offsets{0, 2}));
}

TEST(LogLimits, AnIntervalThatIsForEverNeverComes) {
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  StoreOptions options;
  options.data_dirs = {"data"};
  options.io = io;
  options.driver = Driver::kCaller;
  options.retention_interval_ms = INT64_MAX;
  const auto store = Store::open(options);
  ASSERT_TRUE(store.ok());
  LogOptions aged;
  aged.retention_ms = 1;
  const auto log = (*store)->open_log({"t", 0}, aged);
  ASSERT_TRUE(log.ok());
  must_append(**log, make_batch({}));

  for (int i = 0; i < 100; ++i) {
    io->clock().advance_ms(50);
    (*store)->poll();
  }

  EXPECT_EQ((*log)->offsets().log_start, 0);
}

}  // namespace
}  // namespace oncelog::testing
