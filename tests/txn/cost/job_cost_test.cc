// The costs of a job's calls, at 10, 100 and 1,000 records.
#include <gtest/gtest.h>

#include "oncelog/oncelog.h"
#include "oncelog/table.h"

#include "tests/txn/cost/cost_row.h"

namespace oncelog::testing {
namespace {

class JobCost : public ::testing::TestWithParam<int> {
 protected:
  void SetUp() override {
    world_.machine().options().commit = CommitStrategy::kSharedJournal;
    ASSERT_OK(world_.machine().start({"/c"}));
    backend_ = world_.open_backend();
  }

  CostWorld world_{SimDisk()};
  Backend backend_;
};

TEST_P(JobCost, DeletingConsumedInputTakesNoWriteUntilItFreesSpace) {
  const auto log = world_.store().open_log({"in", 0}).value();
  for (int i = 0; i < GetParam(); ++i)
    ASSERT_OK(log->append(small_batch()));
  ASSERT_OK(backend_.offsets->commit("g", {{log->name(), GetParam()}}));
  const auto call = [&](CostWorld&) { ASSERT_OK(backend_.delete_consumed("in", {"g"})); };

  const IoCost postponed = world_.measure(call);
  ASSERT_OK(log->roll());
  const IoCost deleted = world_.measure(call);

  EXPECT_EQ(postponed.written_bytes + postponed.syncs, 0);
  EXPECT_EQ(log->offsets().log_start, GetParam());
  EXPECT_LE(deleted.syncs, 12);
  EXPECT_LE(deleted.read_bytes + deleted.written_bytes, 16'384);
}

TEST_P(JobCost, ATableAddsNoSyncToACommitAndNoReadToAnAbort) {
  const auto producer = Producer::open(backend_, {.transactional_id = "p"}).value();
  auto table = oncelog::Table::open(*producer, "state").value();
  const auto change = [&](bool commits) {
    return world_.measure([&](CostWorld&) {
      ASSERT_OK(producer->begin());
      for (int i = 0; i < GetParam(); ++i)
        ASSERT_OK(table->put(std::to_string(i), "v"));
      ASSERT_OK(commits ? producer->commit() : producer->abort());
    });
  };

  EXPECT_EQ(change(true).syncs, 1);
  EXPECT_EQ(change(false).read_bytes, 0);
  table.reset();
  const IoCost restore =
      world_.measure([&](CostWorld&) { ASSERT_OK(oncelog::Table::open(*producer, "state")); });
  EXPECT_EQ(restore.syncs, 0);
  EXPECT_LE(restore.read_bytes, 4096 + 30 * GetParam());
}

TEST_P(JobCost, AStoredStartCostsOneSmallReadForAsLongAsItProtectsRecords) {
  const auto log = world_.store().open_log({"in", 0}).value();
  for (int i = 0; i < GetParam(); ++i)
    ASSERT_OK(log->append(small_batch()));
  ASSERT_OK(log->roll());
  const auto consumer =
      Consumer::subscribe(backend_, {"in"}, {.group = "g", .reset = OffsetReset::kLatest}).value();
  ASSERT_OK(consumer->poll());

  const auto call = [&](CostWorld&) { ASSERT_OK(backend_.delete_consumed("in", {"g"})); };

  const IoCost kept = world_.measure(call);
  const IoCost again = world_.measure(call);

  EXPECT_EQ(log->offsets().log_start, 0);
  EXPECT_EQ(kept.written_bytes + kept.syncs, 0);
  EXPECT_LE(kept.read_bytes, 32'768);
  EXPECT_EQ(again.read_bytes, 0);
}

TEST_P(JobCost, AdoptingAChangelogTakesTwoSyncs) {
  const auto log =
      world_.store().open_log_with({"state", 0}, {.config = {{"cleanup.policy", "compact"}}});
  const auto producer = Producer::open(backend_, {.transactional_id = "p"}).value();
  ASSERT_OK(producer->begin());
  for (int i = 0; i < GetParam(); ++i)
    ASSERT_OK(producer->send_to("state", {.key = std::to_string(i)}));
  ASSERT_OK(producer->commit());
  ASSERT_OK((*log)->flush());

  const IoCost first =
      world_.measure([&](CostWorld&) { ASSERT_OK(oncelog::Table::open(*producer, "state")); });

  EXPECT_EQ(first.syncs, 2);
  EXPECT_EQ(first.written_bytes, 0);
}

INSTANTIATE_TEST_SUITE_P(Sizes, JobCost, ::testing::Values(10, 100, 1000),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace oncelog::testing
