// Timers: retention, expiry and compaction without being called.
#include <gtest/gtest.h>

#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

class HousekeepingTest : public ::testing::Test {
 protected:
  void open(StoreOptions options) {
    options.data_dirs = {"data"};
    options.io = io_;
    options.driver = Driver::kCaller;
    const auto store = Store::open(options);
    ASSERT_TRUE(store.ok()) << to_string(store.error());
    store_ = *store;
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < 20 * seconds; ++i) {
      io_->clock().advance_ms(50);
      store_->poll();
      store_->poll();
    }
  }
  std::shared_ptr<Log> open_log(const std::string& topic, const LogOptions& options) {
    const auto log = store_->open_log({topic, 0}, options);
    EXPECT_TRUE(log.ok());
    return log.ok() ? *log : nullptr;
  }

  std::shared_ptr<SimIo> io_ = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  std::shared_ptr<Store> store_;
};

TEST_F(HousekeepingTest, DoesWhatItIsAskedFor) {
  StoreOptions options;
  options.retention_interval_ms = 10'000;
  options.producer_expiry_interval_ms = 10'000;
  options.compaction_interval_ms = 5'000;
  open(options);
  LogOptions aged;
  aged.segment_bytes = 200;
  aged.retention_ms = 60'000;
  aged.producer_expiration_ms = 60'000;
  const std::shared_ptr<Log> old = open_log("old", aged);
  const std::shared_ptr<Log> table = open_log("table", compacted_options());
  for (Sequence i = 0; i < 20; ++i) {
    must_append(*old, make_batch({.producer_id = 7, .epoch = 0, .sequence = i}));
    put(*table, std::to_string(i % 3), std::string(200, 'x'));
  }
  ASSERT_TRUE(table->roll().ok());

  pass_seconds(30);

  EXPECT_EQ(old->offsets().log_start, 0);
  EXPECT_EQ(contents_of(*table).size(), 3U);
  EXPECT_EQ(store_->metrics().compactions, 1U) << "then nothing is dirty";
  pass_seconds(60);
  EXPECT_EQ(old->offsets().log_start, 20);
  EXPECT_TRUE(old->state()->producers.empty());
  EXPECT_GT(store_->metrics().segments_deleted, 5U);
}

TEST_F(HousekeepingTest, RunsByDefaultAndDeletesOnlyByARetentionThatIsSet) {
  open({});
  const std::shared_ptr<Log> kept = open_log("kept", {});
  const std::shared_ptr<Log> expiring = open_log("expiring", {.retention_ms = 60'000});
  for (const std::shared_ptr<Log>& log : {kept, expiring})
    must_append(*log, make_batch({}));

  io_->clock().advance_ms(std::int64_t{30} * 86'400'000);
  pass_seconds(5);

  EXPECT_EQ(kept->offsets().log_start, 0);
  EXPECT_EQ(expiring->offsets().log_start, 1);
}

TEST_F(HousekeepingTest, DoesNothingInMaintenance) {
  open({.maintenance = true});
  const std::shared_ptr<Log> table = open_log("table", compacted_options());
  for (int i = 0; i < 40; ++i)
    put(*table, "k", std::string(200, 'x'));

  pass_seconds(60);

  EXPECT_EQ(contents_of(*table).size(), 40U);
  EXPECT_EQ(store_->metrics().compactions, 0U);
}

TEST_F(HousekeepingTest, ALogThatCannotBeCompactedDoesNotHoldUpTheOthers) {
  StoreOptions options;
  options.compaction_interval_ms = 5'000;
  open(options);
  const std::shared_ptr<Log> bad = open_log("bad", compacted_options());
  const std::shared_ptr<Log> good = open_log("good", compacted_options());
  for (int i = 0; i < 40; ++i) {
    put(*bad, "k", std::string(200, 'x'));
    put(*good, std::to_string(i % 30), std::string(200, 'x'));
  }
  ASSERT_TRUE(bad->roll().ok());
  ASSERT_TRUE(good->roll().ok());
  ASSERT_TRUE(bad->close().ok());

  pass_seconds(30);

  EXPECT_EQ(contents_of(*good).size(), 30U);
}

}  // namespace
}  // namespace oncelog::testing
