// A crash during a move, followed by a startup without the destination disk.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

std::shared_ptr<Store> store_over(std::shared_ptr<Io> io, std::vector<std::string> directories) {
  return *Store::open({.data_dirs = std::move(directories),
                       .io = std::move(io),
                       .driver = Driver::kCaller,
                       .background = false});
}

TEST(InterruptedMove, LosesNoAppendMadeWhileTheDestinationIsMissing) {
  std::vector<std::shared_ptr<SimDisk>> crashes;
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  must_append(**store_over(io, {"a"})->open_log({"t", 0}, {}), make_batch({}));
  const auto store = store_over(io, {"a", "b"});
  const auto moving = *store->open_log({"t", 0}, {});
  io->on_operation([&](const SimOperation&) { crashes.push_back(io->disk().clone()); });
  ASSERT_TRUE(store->move_log({"t", 0}, "b").ok());
  io->on_operation(nullptr);

  int refusals = 0;
  for (const auto& disk : crashes) {
    disk->power_cut(PowerCut::kNoneKept, 1);
    Offset end = 1;
    const auto alone = store_over(std::make_shared<SimIo>(disk), {"a"});
    for (const OpenOutcome& opened : alone->open_logs(nullptr)) {
      if (opened.log.ok()) {
        end = must_append(**opened.log, make_batch({})) + 1;
      } else {
        EXPECT_EQ(opened.log.error().path, "b/t-0");
        ++refusals;
      }
    }
    disk->kill(1);
    const auto both = store_over(std::make_shared<SimIo>(disk), {"a", "b"});
    ASSERT_EQ((*both->open_log({"t", 0}, {}))->offsets().log_end, end);
  }
  EXPECT_GT(refusals, 0);
}

}  // namespace
}  // namespace oncelog::testing
