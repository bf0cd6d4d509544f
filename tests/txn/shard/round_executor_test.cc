// Tasks that are passed on together at the end of a shard's round.
#include "txn/shard/round_executor.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim.h"

namespace oncelog::testing {
namespace {

class HeldTasks final : public Executor {
 public:
  void run(std::function<void()> task) override { tasks.push_back(std::move(task)); }

  std::vector<std::function<void()>> tasks;
};

TEST(RoundExecutor, PassesTheTasksOfEachRoundAsOneInTheirOrder) {
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  Shard shard(io, io->make_queue().value(), nullptr, nullptr);
  HeldTasks base;
  RoundExecutor executor(shard, base);
  std::string ran;

  for (const std::string round : {"abc", "", "d"}) {
    for (const char name : round)
      shard.post([&, name] { executor.run([&ran, name] { ran += name; }); });
    shard.poll(0);
  }

  ASSERT_EQ(base.tasks.size(), 2U);
  EXPECT_EQ(ran, "");
  base.tasks[0]();
  EXPECT_EQ(ran, "abc");
  base.tasks[1]();
  EXPECT_EQ(ran, "abcd");
}

}  // namespace
}  // namespace oncelog::testing
