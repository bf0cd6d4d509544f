// Followers fetch while their leader flushes.
#include <cerrno>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/broker/replication/replicated_partition.h"
#include "tests/tools/broker/requests.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {
namespace {

class ConcurrentFlush : public Replication {
 protected:
  /// Sends a record to broker 1 with acks=all, and runs for much longer than a round trip takes.
  void send(const std::string& value) {
    Buffer batch = batch_of({value});
    ProduceRequest request = produce_to(name_.topic, 0, batch);
    request.acks = -1;
    request.timeout_ms = 10'000;
    client_->send<ProduceResponse>(
        {1, kProduce, 12}, request, [this](const std::optional<ProduceResponse>& response) {
          outcome_ = response ? response->topics.at(0).partitions.at(0).error
                              : KafkaError::kNetworkException;
        });
    cluster_.run_for(100);
  }
  void stall(const NodeIds& nodes, bool is_stalled = true) {
    for (const NodeId node : nodes)
      cluster_.machine(node).set_disk_stalled(is_stalled);
  }
  /// The followers have flushed "a", and the leader never will.
  void discard_on_leader() {
    stall({1});
    cluster_.machine(1).fail_writes(ENOMEM, 1000);  // more than all retries take
    send("a");
    ASSERT_EQ(offsets(2).durable_end, 2);
    stall({1}, false);
    ASSERT_TRUE(cluster_.run_until([&] { return outcome_.has_value(); }));
    ASSERT_NE(outcome_, KafkaError::kNone);
  }

  const std::unique_ptr<simulation::WireClient> client_ = cluster_.new_client();
  std::optional<KafkaError> outcome_;
};

TEST_F(ConcurrentFlush, ABatchDoesNotOvertakeOneThatCameBeforeItsPartition) {
  const auto send_sequence = [this](Sequence sequence) {
    Buffer batch = batch_of({"a"}, {.producer = {7, 0}, .base_sequence = sequence});
    ProduceRequest request = produce_to("new", 0, batch);
    request.timeout_ms = 10'000;
    outcome_.reset();
    client_->send<ProduceResponse>(
        {1, kProduce, 12}, request, [this](const std::optional<ProduceResponse>& response) {
          outcome_ = response ? response->topics.at(0).partitions.at(0).error
                              : KafkaError::kNetworkException;
        });
    EXPECT_TRUE(cluster_.run_until([this] { return outcome_.has_value(); }));
    return outcome_;
  };
  ASSERT_EQ(send_sequence(0), KafkaError::kUnknownTopicOrPartition);
  cluster_.controller().create_topic("new", {{1, 2, 3}});
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();

  EXPECT_EQ(send_sequence(1), KafkaError::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send_sequence(0), KafkaError::kNone);
  EXPECT_EQ(send_sequence(1), KafkaError::kNone);
}

// With the next test: no flush waits for another, so an acknowledgement takes one in sequence.
TEST_F(ConcurrentFlush, OnlyTheLeadersFlushRemainsWhileItsDiskStalls) {
  stall({1});
  send("a");
  EXPECT_EQ(offsets(1).durable_end, 1);
  EXPECT_EQ(offsets(2).durable_end, 2);
  EXPECT_EQ(offsets(3).durable_end, 2);
  EXPECT_EQ(offsets(1).high_watermark, 1);
  EXPECT_EQ(outcome_, std::nullopt);

  stall({2, 3});
  stall({1}, false);
  cluster_.run_for(100);

  EXPECT_EQ(outcome_, KafkaError::kNone);
}

TEST_F(ConcurrentFlush, OnlyTheFollowersFlushesRemainWhileTheirDisksStall) {
  stall({2, 3});
  send("a");
  EXPECT_EQ(offsets(1).durable_end, 2);
  EXPECT_EQ(outcome_, std::nullopt);

  stall({1});
  stall({2, 3}, false);
  cluster_.run_for(100);

  EXPECT_EQ(outcome_, KafkaError::kNone);
}

TEST_F(ConcurrentFlush, AFollowerOutsideTheIsrGetsOnlyFlushedBatches) {
  separate(1, 3);
  produce(1, {"a"});
  ASSERT_EQ(state().isr, (NodeIds{1, 2}));
  stall({1});
  send("b");
  ASSERT_EQ(offsets(2).durable_end, 3);

  const FetchPartitionsResponse response = fetch(follower_request(2));

  EXPECT_EQ(response.topics.at(0).partitions.at(0).error, KafkaError::kNone);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).records.size(), 0U);
}

TEST_F(ConcurrentFlush, ALeaderThatDiscardsAFetchedBatchEndsItsEpoch) {
  const LeaderEpoch epoch = state().leader_epoch;
  ASSERT_NO_FATAL_FAILURE(discard_on_leader());

  EXPECT_NE(produce(1, {"refused"}).error, KafkaError::kNone);
  ASSERT_TRUE(cluster_.run_until([&] { return state().leader_epoch > epoch; }));
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  ASSERT_EQ(produce(state().leader, {"b"}).error, KafkaError::kNone);

  EXPECT_EQ(stored(1), stored(2));
  EXPECT_EQ(stored(1), stored(3));
}

TEST_F(ConcurrentFlush, ACrashedLeaderGetsTheBatchThatOnlyItsFollowersFlushed) {
  stall({1});
  send("a");

  cluster_.machine(1).crash(simulation::Crash::kPowerLoss);
  cluster_.machine(1).start();
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  ASSERT_EQ(produce(state().leader, {"b"}).error, KafkaError::kNone);

  for (const NodeId node : cluster_.nodes())
    EXPECT_EQ(stored(node), (Values{"first", "a", "b"})) << node;
}

TEST_F(ConcurrentFlush, AStartingBrokerDoesNotContinueAnEpochThatNamesIt) {
  simulation::ControllerModel& controller = cluster_.controller();
  const std::int64_t registered = controller.state().brokers.at(1).epoch;
  cluster_.machine(1).crash(simulation::Crash::kPowerLoss);
  cluster_.machine(1).start();
  ASSERT_TRUE(
      cluster_.run_until([&] { return controller.state().brokers.at(1).epoch != registered; }));
  // A controller that has not ended the previous process's leadership.
  simulation::ModelPartition wanted = state();
  wanted.isr = {1};
  controller.change_partition(name_, wanted,
                              {.can_lead = [](NodeId, const TopicId&) { return true; }});
  controller.commit();
  ASSERT_EQ(state().leader, 1);
  const LeaderEpoch inherited = state().leader_epoch;

  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();

  EXPECT_GT(state().leader_epoch, inherited);
}

}  // namespace
}  // namespace oncelog::tools::broker
