// The costs of a Produce request and of long polls, at 10, 100 and 1,000 partitions or polls.
#include <map>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/cost/cost_row.h"

namespace oncelog::testing {
namespace {

class BrokerCallCost : public ::testing::TestWithParam<int> {
 protected:
  void open(int partitions) {
    world_.machine().options().commit = CommitStrategy::kSharedJournal;
    ASSERT_OK(world_.machine().start({"/c"}));
    std::vector<NewLog> wanted(static_cast<std::size_t>(partitions));
    for (NewLog& log : wanted)
      log.name = {"t", --partitions};
    for (const auto& created : world_.store().create_logs(wanted))
      logs_.push_back(created.log.value());
  }
  /// Returns the number of messages and completions that the store handles until it is idle.
  std::int64_t count_steps() {
    std::size_t steps = 0;
    while (const std::size_t handled = world_.store().poll(0))
      steps += handled;
    return static_cast<std::int64_t>(steps);
  }

  CostWorld world_{SimDisk()};
  std::vector<std::shared_ptr<Log>> logs_;
};

TEST_P(BrokerCallCost, AProduceRequestTakesOneSyncAndBytesInProportion) {
  open(GetParam());
  const Backend backend = world_.open_backend();
  const ProducerIdentity identity = backend.coordinator->init_producer({"p"}).value();
  for (const ProduceOptions& options : {ProduceOptions{7}, ProduceOptions{12, "p"}}) {
    SCOPED_TRACE(options.api_version);
    std::vector<PartitionBatch> batches;
    for (const std::shared_ptr<Log>& log : logs_) {
      RecordBatchBuilder batch({.producer = identity, .base_sequence = 0, .transactional = true});
      batch.add({.key = "k", .value = "v"});
      batches.push_back(
          {log, options.transactional_id ? std::move(batch).finish() : small_batch()});
    }

    const IoCost cost = world_.measure([&](CostWorld&) {
      for (const auto& result : backend.coordinator->produce_all(std::move(batches), options))
        ASSERT_OK(result);
    });

    EXPECT_EQ(cost.syncs, 1);
    EXPECT_LE(cost.written_bytes, 8192 + 200 * GetParam());
  }
}

TEST_P(BrokerCallCost, ARefusalTakesNoIoAndNoStepOfTheStore) {
  open(1);
  count_steps();

  const IoCost cost = world_.measure([&](CostWorld&) {
    for (ProducerId id = 0; id < GetParam(); ++id)
      logs_.front()->note_refusal({id, 0}, 0);
    EXPECT_EQ(count_steps(), 0);
  });

  EXPECT_EQ(cost.read_bytes + cost.written_bytes + cost.syncs, 0);
}

TEST_P(BrokerCallCost, ALongPollTakesNoIoAndAStepForEachOfItsLogs) {
  constexpr int kLogs = 4;
  open(kLogs);
  std::vector<WaitPosition> ends;
  ends.reserve(kLogs);
  for (const std::shared_ptr<Log>& log : logs_)
    ends.push_back({log, 0});
  std::map<WaitOutcome, int> outcomes;
  const auto start = [&] {
    return world_.store().when_any(
        ends, Isolation::kReadCommitted, 60'000,
        [&](const Result<WaitOutcome>& outcome) { ++outcomes[outcome.value()]; });
  };

  const IoCost cost = world_.measure([&](CostWorld&) {
    for (int i = 0; i < GetParam(); ++i)
      start();
    EXPECT_LE(count_steps(), GetParam());
    start().cancel();
    EXPECT_LE(count_steps(), 1 + kLogs);
  });
  logs_.back()->append(small_batch(), {}, nullptr);

  EXPECT_LE(count_steps(), 10 + kLogs * GetParam());
  EXPECT_EQ(cost.read_bytes + cost.written_bytes + cost.syncs, 0);
  EXPECT_EQ(outcomes[WaitOutcome::kCancelled], 1);
  EXPECT_EQ(outcomes[WaitOutcome::kReady], GetParam());
}

INSTANTIATE_TEST_SUITE_P(Sizes, BrokerCallCost, ::testing::Values(10, 100, 1000),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace oncelog::testing
