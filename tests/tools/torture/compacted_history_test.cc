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

TEST(CompactedHistory, ReplaysProducersWithoutTheBatchesThatCompactionRemoved) {
  History::Log log;
  for (Sequence sequence = 0; sequence < 2; ++sequence) {
    SentBatch& batch = log.batches.emplace_back();
    batch.sent.producer_id = 7;
    batch.sent.base_sequence = sequence;
    batch.sent.records = 1;
    batch.first_offset = sequence;
  }
  Replay replay;

  log.replay_to(2, {{.producer = 7, .compacted = {1}}}, replay);

  EXPECT_EQ(replay.find(7)->data_offset, 0);
}

}  // namespace
}  // namespace oncelog::torture
