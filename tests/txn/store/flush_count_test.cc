// The sequential flushes of operations on many logs, and the cost of idle logs.
#include <gtest/gtest.h>

#include "tests/txn/flush_counter.h"
#include "tests/txn/store/faulty_store.h"
#include "tests/txn/store/many_logs.h"

namespace oncelog::testing {
namespace {

class FlushCount : public FaultyStore {
 protected:
  void SetUp() override { open_counted(); }

  void open_counted() {
    store_.reset();
    io_ = std::make_shared<SimIo>(disk_);
    counter_ = std::make_shared<FlushCounter>(io_);
    options_.io = counter_;
    store_ = Store::open(options_).value();
  }
  ManyLogs create(int count, const LogOptions& options = {}) {
    return must_open(store_->create_logs(new_logs(count, options)));
  }
  std::int64_t flushes_of_close() {
    return counter_->count([&] { EXPECT_TRUE(store_->close().ok()); });
  }

  std::shared_ptr<FlushCounter> counter_;
};

TEST_F(FlushCount, OnlyConcurrentAppendsShareAFlush) {
  const ManyLogs logs = create(64);
  const auto one_by_one = [&] {
    for (const std::shared_ptr<Log>& log : logs)
      must_append(*log, make_batch({}));
  };

  EXPECT_EQ(counter_->count([&] { append_to_all(*store_, logs); }), 1);
  EXPECT_EQ(counter_->count(one_by_one), 64);
}

TEST_F(FlushCount, AThousandLogsAreCreatedClosedAndDeletedTogether) {
  ManyLogs logs;
  EXPECT_EQ(counter_->count([&] { logs = create(1000); }), 5);
  append_to_all(*store_, logs);
  EXPECT_EQ(flushes_of_close(), 6);

  open_counted();
  EXPECT_EQ(counter_->count([&] { store_->delete_logs(names_in(*store_)); }), 1);
  EXPECT_TRUE(store_->logs().empty());
}

TEST_F(FlushCount, ClosingOverlapsSyncsAndTrims) {
  for (const Durability durability : {Durability::kWritten, Durability::kDurable}) {
    disk_ = std::make_shared<SimDisk>();
    open_counted();
    LogOptions options;
    options.durability = durability;
    options.zero_ahead_commits = 0;
    const ManyLogs logs = create(40, options);
    for (int i = 0; i < 3; ++i)
      append_to_all(*store_, logs);

    const std::int64_t flushes = flushes_of_close();

    EXPECT_GE(flushes, 7);
    EXPECT_LE(flushes, 10);
  }
}

TEST_F(FlushCount, UnchangedLogsAreNotWrittenAgain) {
  for (const int count : {2, 20}) {
    disk_ = std::make_shared<SimDisk>();
    open_counted();
    append_to_all(*store_, create(count));
    flushes_of_close();
    open_counted();
    must_open(store_->open_logs(nullptr));

    EXPECT_EQ(counter_->count([&] { pass_ms(12'000); }), 0);
    EXPECT_EQ(flushes_of_close(), 2) << "the clean-shutdown marker and its directory";
  }
}

TEST_F(FlushCount, ClosingRestoresAMissingIndexOfAnUnchangedLog) {
  const std::string index = "one/t-0/00000000000000000000.timeindex";
  append_to_all(*store_, create(1));
  flushes_of_close();
  open_counted();
  must_open(store_->open_logs(nullptr));
  ASSERT_TRUE(disk_->remove_file(index).ok());

  flushes_of_close();

  EXPECT_TRUE(has_file(index));
}

TEST_F(FlushCount, IdleLogsCheckpointTogether) {
  const ManyLogs logs = create(100);
  append_to_all(*store_, logs);
  append_to_all(*store_, logs);
  const std::vector<std::byte> before = disk_->read_file("one/t-99/oncelog.sidecar").value();

  EXPECT_EQ(counter_->count([&] { pass_ms(12'000); }), 4) << "recovery points, then sidecars";

  EXPECT_NE(disk_->read_file("one/t-99/oncelog.sidecar").value(), before);
}

TEST_F(FlushCount, RecoveryPointsAreWrittenOnceASecond) {
  const ManyLogs logs = create(60);
  append_to_all(*store_, logs);
  std::int64_t background = 0;

  for (const std::shared_ptr<Log>& log : logs) {
    must_append(*log, make_batch({}));
    background += counter_->count([&] { pass_ms(50); });
  }

  EXPECT_EQ(background, 3 * 2);
}

TEST_F(FlushCount, OneScanQueuesAllDueCompactionsAndEachIsReported) {
  options_.compaction_interval_ms = 5'000;
  open_counted();
  LogOptions options;
  options.cleanup_compact = true;
  const ManyLogs logs = create(300, options);
  for (std::size_t i = 0; i < logs.size(); i += 30) {
    RecordBatchBuilder builder;
    for (int record = 0; record < 3; ++record)
      builder.add({.timestamp_ms = kNow, .key = "k", .value = "v"});
    must_append(*logs[i], std::move(builder).finish());
    ASSERT_TRUE(logs[i]->roll().ok());
  }
  pass_ms(5'100);

  for (int i = 0; i < 5'000; ++i)
    store_->poll();  // time stands still, so there is no further scan

  ASSERT_EQ(events(Kind::kCompacted, "t"), 10);
  EXPECT_TRUE(
      events_.back().message.starts_with("compaction removed 2 of 3 records below offset 3"))
      << events_.back().message;
}

}  // namespace
}  // namespace oncelog::testing
