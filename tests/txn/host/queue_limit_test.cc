// The store's limit on pending appends. tests/txn/cost/memory_test.cc measures their memory.
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class StoreQueue : public ::testing::Test {
 protected:
  StoreQueue() { machine_.options().queue_memory_bytes = 20'000; }

  void append(Log& log, int count, std::size_t bytes = 1) {
    for (int i = 0; i < count; ++i) {
      log.append(make_batch({.value = std::string(bytes, 'v')}), {},
                 [this](const Result<AppendResult>& result) {
                   EXPECT_TRUE(result.ok() || result.error().code == ErrorCode::kBusy);
                   ++(result.ok() ? stored_ : refused_);
                 });
    }
  }

  int stored_ = 0;
  int refused_ = 0;
  SimMachine machine_;
};

TEST_F(StoreQueue, RefusesAppendsBeyondItsLimitUntilEarlierOnesComplete) {
  ASSERT_OK(machine_.start({"data"}));
  const auto log = machine_.store().open_log({"t", 0}).value();
  const auto fitting = static_cast<int>(20'000 / (batch_bytes() + 512));

  for (int round = 1; round <= 3; ++round) {
    append(*log, 100);
    machine_.run_until_idle();
    EXPECT_EQ(stored_, round * fitting);
    EXPECT_EQ(stored_ + refused_, round * 100);
  }
}

TEST_F(StoreQueue, AcceptsOneAppendAboveItsLimit) {
  ASSERT_OK(machine_.start({"data"}));

  append(*machine_.store().open_log({"t", 0}).value(), 2, 30'000);
  machine_.run_until_idle();

  EXPECT_EQ(stored_, 1);
}

TEST_F(StoreQueue, LeavesRoomForTheLogsOfAnotherDirectory) {
  ASSERT_OK(machine_.start({"one", "two"}));
  const auto busy = machine_.store().open_log({"t", 0}).value();
  const auto quiet = machine_.store().open_log({"t", 1}).value();

  append(*busy, 100);
  append(*quiet, 2);
  ASSERT_OK(quiet->flush());

  EXPECT_EQ(quiet->offsets().log_end, 2);
}

TEST(StoreLimits, AreCheckedAtOpen) {
  for (const auto limit : {&StoreOptions::queue_memory_bytes, &StoreOptions::index_memory_bytes,
                           &StoreOptions::close_maintenance_ms}) {
    SimMachine machine;
    machine.options().*limit = -1;
    const Status started = machine.start({"data"});
    ASSERT_FALSE(started.ok());
    EXPECT_EQ(started.error().code, ErrorCode::kInvalidArgument);
  }
}

}  // namespace
}  // namespace oncelog::testing
