// What the history expects of a compacted log whose full truncation was interrupted.
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/torture/torture_world.h"

namespace oncelog::torture {
namespace {

TEST(CompactedHistory, DoesNotExpectARecordBackWhenItsSuccessorIsTruncated) {
  TortureWorld world(1);
  ASSERT_TRUE(world.plain(0, 1).ok());
  ASSERT_TRUE(world.plain(0, 1).ok());
  History history = world.history();
  Event compacting;
  compacting.kind = Event::Kind::kCompacting;
  compacting.offset = 2;
  history.record(compacting);

  history.settle({{.open = true, .log_end = 1, .batches = 1}}, Crash::kPower);

  Replay memory;
  EXPECT_EQ(history.log(0).taken_by_compaction(memory), std::vector<bool>{true});
}

}  // namespace
}  // namespace oncelog::torture
