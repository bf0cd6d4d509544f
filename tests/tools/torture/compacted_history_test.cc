// What the checker expects of a compacted log whose state was rebuilt.
#include <cstddef>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/segment/file_names.h"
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

/// Has an open transaction at the offsets 1 to 4, each in its own segment. The log remembers
/// the producer's marker at offset 0, so forgetting a prefix does not explain its state.
class SpreadTransaction : public ::testing::Test {
 protected:
  static LogOptions compacted() {
    LogOptions options = TortureWorld::small_options();
    options.cleanup_compact = true;
    return options;
  }
  static std::string segment(Offset base) { return "data/t-0/" + file_name(FileKind::kLog, base); }

  void SetUp() override {
    ASSERT_TRUE(world_.marker(0, 100, true).ok());
    ASSERT_TRUE(world_.log().roll().ok());
    for (int batch = 0; batch < 4; ++batch) {
      ASSERT_TRUE(world_.data(0, 100).ok());
      ASSERT_TRUE(world_.log().roll().ok());
    }
  }
  void delete_below(Offset offset) {
    world_.delete_records(0, offset);
    ASSERT_TRUE(world_.log().apply_retention().ok());
  }
  Offset first_offset() { return world_.log().state()->open_txns.at(0).first_offset; }

  TortureWorld world_{1, compacted()};
};

TEST_F(SpreadTransaction, MayBeginInASegmentThatIsDeletedAfterTheRebuild) {
  delete_below(2);
  ASSERT_TRUE(world_.marker(0, 100, true).ok());
  world_.truncate(0, 5);
  delete_below(4);
  ASSERT_EQ(first_offset(), 2);

  EXPECT_EQ(lines_of(world_.check(world_.history(), Crash::kNone).violations), "");
}

TEST_F(SpreadTransaction, MayBeginAfterADeletedSegmentThatCameBack) {
  const std::vector<std::byte> first = world_.disk().read_file(segment(0)).value();
  delete_below(3);
  world_.crash(Crash::kProcess);
  ASSERT_TRUE(world_.disk().write_file(segment(0), first).ok());
  ASSERT_TRUE(world_.disk().remove_file("data/t-0/oncelog.sidecar").ok());
  world_.reopen();
  ASSERT_EQ(first_offset(), 3);

  EXPECT_EQ(lines_of(world_.check(world_.history(), Crash::kProcess).violations), "");
}

}  // namespace
}  // namespace oncelog::torture
