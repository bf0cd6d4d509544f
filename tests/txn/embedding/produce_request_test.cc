// A whole Produce request in one call.
#include <optional>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/embedding/single_broker.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// The parameters are the commit strategy and the number of shards.
class WholeProduce : public SingleBroker,
                     public ::testing::WithParamInterface<std::tuple<CommitStrategy, std::size_t>> {
 protected:
  void SetUp() override {
    machine_.options().commit = std::get<0>(GetParam());
    machine_.options().shards_per_directory = std::get<1>(GetParam());
    machine_.options().reserve_bytes = 0;
    ASSERT_OK(restart());
    logs_ = {log_, machine_.store().open_log({"t", 1}).value(),
             machine_.store().open_log({"t", 2}).value()};
  }
  static Buffer batch(const TransactionalProducer& producer, Sequence sequence) {
    return make_batch({producer.identity.id, producer.identity.epoch, sequence, 1, true});
  }
  std::vector<PartitionBatch> request(const TransactionalProducer& producer,
                                      Sequence sequence) const {
    std::vector<PartitionBatch> batches;
    batches.reserve(logs_.size());
    for (const std::shared_ptr<Log>& log : logs_)
      batches.push_back({log, batch(producer, sequence)});
    return batches;
  }
  /// The offset of each partition, or its negated error code.
  static Offsets response_of(const ProduceResults& results) {
    Offsets values;
    for (const Result<AppendResult>& result : results)
      values.push_back(result.ok() ? result->first_offset : -kafka_error_of(result.error().code));
    return values;
  }
  Offsets produce(std::vector<PartitionBatch> batches, const ProduceOptions& options) {
    return response_of(coordinator().produce_all(std::move(batches), options));
  }
  void start(std::vector<PartitionBatch> batches, const ProduceOptions& options,
             std::function<void(Status)> on_queued = nullptr) {
    ++running_;
    responses_.emplace_back();
    coordinator().produce_all(
        std::move(batches), options,
        [this, index = responses_.size() - 1](const ProduceResults& results) {
          responses_[index] = response_of(results);
          --running_;
        },
        std::move(on_queued));
  }
  std::vector<Offsets> responses() {
    while (running_ > 0)
      machine_.store().poll(1'000'000);
    return responses_;
  }

  std::vector<std::shared_ptr<Log>> logs_;
  std::vector<Offsets> responses_;
  int running_ = 0;
};

TEST_P(WholeProduce, ARefusedPartitionFailsNoOtherAndJoinsOnlyIfItsBatchIsInvalid) {
  const TransactionalProducer fenced = init(2);
  const TransactionalProducer producer = init(2);
  const auto deleted = machine_.store().open_log({"t", 3}).value();
  ASSERT_OK(machine_.store().delete_log({"t", 3}));
  std::vector<PartitionBatch> batches = request(producer, 0);
  batches[0].batch = batch(fenced, 0);
  batches[1].batch.mutable_bytes().back() ^= std::byte{1};
  batches.push_back({nullptr, batch(producer, 0)});
  batches.push_back({deleted, batch(producer, 0)});
  batches.push_back({machine_.store().find_log({"__consumer_offsets", 0}).value(), make_batch({})});
  batches.push_back({logs_[0], make_batch({})});

  EXPECT_EQ(produce(std::move(batches), {12, "shop"}), (Offsets{-47, -2, 0, -3, -3, -17, 0}));
  EXPECT_EQ(coordinator().describe("shop").value().partitions,
            (std::vector{logs_[1]->name(), logs_[2]->name()}));
}

TEST_P(WholeProduce, OlderVersionsAreOnlyVerified) {
  const TransactionalProducer producer = init();
  ASSERT_OK(coordinator().add_partitions(producer, {logs_[1]->name()}));

  EXPECT_EQ(produce(request(producer, 0), {11, "shop"}), (Offsets{-120, 0, -120}));
  EXPECT_EQ(coordinator().describe("shop").value().partitions, std::vector{logs_[1]->name()});
}

TEST_P(WholeProduce, AnEmptyRequestCompletes) {
  start({}, {7});
  start({}, {12, "unknown"});

  EXPECT_EQ(produce({}, {7}), Offsets());
  EXPECT_EQ(responses(), std::vector<Offsets>(2));
}

TEST_P(WholeProduce, PipelinedRequestsKeepTheirOrderWhileAPartitionJoins) {
  const TransactionalProducer producer = init(2);
  ASSERT_OK(coordinator().produce(*log_, batch(producer, 0), {12, "shop"}));
  std::vector<PartitionBatch> joining = request(producer, 0);
  joining[0].batch = batch(producer, 1);
  std::vector<PartitionBatch> joined;
  joined.push_back({log_, batch(producer, 2)});
  std::vector<PartitionBatch> plain;
  plain.push_back({log_, make_batch({})});

  start(std::move(joining), {12, "shop"});
  start(std::move(joined), {12, "shop"});
  start(std::move(plain), {12, "shop"});

  EXPECT_EQ(responses(), (std::vector<Offsets>{{1, 0, 0}, {2}, {3}}));
}

TEST_P(WholeProduce, NoAppendOvertakesARequestThatIsQueued) {
  std::vector<PartitionBatch> batches = request(init(2), 0);
  std::optional<Offset> reported;
  batches[0].on_result = [&](const Result<AppendResult>& result) {
    reported = result.value().first_offset;
  };
  const auto on_queued = [this](const Status&) {
    std::vector<PartitionBatch> plain;
    plain.push_back({log_, make_batch({.codec = Codec::kGzip})});
    start(std::move(plain), {.api_version = 7, .validate_in_background = true});
  };

  start(std::move(batches), {12, "shop"}, on_queued);

  EXPECT_EQ(responses(), (std::vector<Offsets>{{0, 0, 0}, {1}}));
  EXPECT_EQ(reported, 0);
}

TEST_P(WholeProduce, ARefusedBatchIsReleasedWithoutWaitingForTheCoordinator) {
  std::vector<PartitionBatch> batches = request(init(2), 0);
  Buffer bytes = std::move(batches[0].batch);
  bytes.mutable_bytes().back() ^= std::byte{1};
  bool is_released = false;
  batches[0].batch = Buffer(bytes.mutable_bytes(), [&is_released] { is_released = true; });

  start(std::move(batches), {12, "shop"});

  EXPECT_TRUE(is_released);
  EXPECT_EQ(responses(), (std::vector<Offsets>{{-2, 0, 0}}));
}

TEST_P(WholeProduce, TheCallForOneLogQueuesAPlainBatchAtOnceWhateverItsTransactionalId) {
  const auto other = machine_.store().open_log({"t", 3}).value();
  start(request(init(2), 0), {12, "shop"});  // keeps the coordinator busy

  coordinator().produce(*other, make_batch({}), {12, "shop"}, nullptr);

  EXPECT_EQ(other->append(make_batch({})).value().first_offset, 1);
  responses();
}

TEST_P(WholeProduce, AConcurrentAbortLeavesNoTransactionOpen) {
  const TransactionalProducer producer = init();
  ASSERT_OK(coordinator().add_partitions(producer, {{"t", 0}, {"t", 1}, {"t", 2}}));

  start(request(producer, 0), {11, "shop"});
  ASSERT_OK(coordinator().end(producer, {.commit = false, .until_complete = true}));
  responses();

  for (const std::shared_ptr<Log>& log : logs_)
    EXPECT_EQ(log->offsets().last_stable, log->offsets().log_end);
}

TEST_P(WholeProduce, NoCrashLeavesABatchThatTheCoordinatorDoesNotKnow) {
  const TransactionalProducer producer = init(2);
  const auto check = [](SimMachine& crashed) {
    ASSERT_OK(crashed.start({"data"}));
    for (const OpenOutcome& opened : crashed.store().open_logs_with({}))
      ASSERT_OK(opened.log);
    const auto restarted = TransactionCoordinator::open(crashed.shared_store()).value();
    const std::size_t known = restarted->describe("shop").value().partitions.size();
    for (std::int32_t partition = 0; partition < 3 && known != 3; ++partition)
      EXPECT_EQ(crashed.store().find_log({"t", partition}).value()->offsets().log_end, 0);
  };

  machine_.for_each_crash_state(
      [&] {
        EXPECT_EQ(produce(request(producer, 0), {12, "shop"}), (Offsets{0, 0, 0}));
      },
      check);
}

INSTANTIATE_TEST_SUITE_P(Stores, WholeProduce,
                         ::testing::Combine(::testing::Values(CommitStrategy::kPerLog,
                                                              CommitStrategy::kSharedJournal),
                                            ::testing::Values(std::size_t{1}, std::size_t{3})));

}  // namespace
}  // namespace oncelog::testing
