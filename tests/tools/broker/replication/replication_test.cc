// Replication between whole brokers in the simulator, as clients and followers observe it.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/replication/replicated_partition.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/replication/replica.h"
#include "tools/torture/cluster/controller/record_encoder.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {
namespace {

TEST_F(Replication, AcknowledgesOnlyWhatEveryMemberHasFlushed) {
  EXPECT_EQ(produce(1, {"a", "b"}).base_offset, 1);
  for (const NodeId node : cluster_.nodes())
    EXPECT_EQ(offsets(node).durable_end, 3) << node;
  EXPECT_EQ(offsets(1).high_watermark, 3);
}

TEST_F(Replication, SendsTheHighWatermarkBeforeTheLongPollEnds) {
  cluster_.run_for(1'000);
  produce(1, {"a"});
  cluster_.run_for(30);
  EXPECT_EQ(offsets(2).high_watermark, 2);
  EXPECT_EQ(offsets(3).high_watermark, 2);
}

TEST_F(Replication, MakesADuplicateWaitForItsOriginal) {
  separate(1, 3);
  const RecordBatchOptions idempotent{.producer = {7, 0}, .base_sequence = 0};
  EXPECT_EQ(produce(1, {"a"}, -1, 100, idempotent).error, KafkaError::kRequestTimedOut);
  EXPECT_EQ(produce(1, {"a"}, -1, 100, idempotent).error, KafkaError::kRequestTimedOut);
  const Produced third = produce(1, {"a"}, -1, 10'000, idempotent);
  EXPECT_EQ(third.error, KafkaError::kNone);
  EXPECT_EQ(third.base_offset, 1);
  EXPECT_EQ(state().isr, (NodeIds{1, 2}));
}

TEST_F(Replication, CommitsNothingBelowTheMinimumIsr) {
  separate(1, 2);
  separate(1, 3);
  EXPECT_EQ(produce(1, {"a"}, 1).error, KafkaError::kNone);
  cluster_.run_for(3'000);
  ASSERT_EQ(state().isr, NodeIds{1});
  EXPECT_EQ(produce(1, {"refused"}).error, KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(offsets(1).high_watermark, 1);
  cluster_.network().heal();
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  EXPECT_EQ(stored(3), (Values{"first", "a"}));
  EXPECT_EQ(list_offset(1, kLatestTimestamp).offset, 2);
}

TEST_F(Replication, NamesTheLeaderToAProducerThatAsksAFollower) {
  const Produced refused = produce(2, {"a"});
  EXPECT_EQ(refused.error, KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(refused.leader, 1);
  EXPECT_EQ(refused.leader_epoch, state().leader_epoch);
  ASSERT_EQ(produced_.leaders.size(), 1U);
  EXPECT_EQ(produced_.leaders[0].host, simulation::endpoint_of(1).host);
}

TEST_F(Replication, FailsAndTruncatesTheUncommittedRecordsOfAFormerLeader) {
  separate(1, 2);
  separate(1, 3);
  cluster_.loop().after(100, [this] { cluster_.controller().move_leader(name_, 2); });
  EXPECT_EQ(produce(1, {"lost", "too"}).error, KafkaError::kNotLeaderOrFollower);
  cluster_.run_for(100);
  ASSERT_EQ(produce(2, {"kept"}, 1).error, KafkaError::kNone);
  cluster_.network().heal();
  ASSERT_EQ(produce(2, {"last"}).error, KafkaError::kNone);
  EXPECT_EQ(stored(1), (Values{"first", "kept", "last"}));
}

TEST_F(Replication, WithholdsTheLatestOffsetWhileANewLeadersWatermarkIsBehind) {
  separate(1, 3);
  separate(2, 3);
  produce(1, {"a"}, 1);
  cluster_.run_for(50);
  cluster_.controller().move_leader(name_, 2);
  cluster_.run_for(100);
  EXPECT_EQ(list_offset(2, kLatestTimestamp).error, KafkaError::kOffsetNotAvailable);
  EXPECT_EQ(list_offset(2, kEarliestTimestamp).offset, 0);
  cluster_.network().heal();
  cluster_.run_for(1'000);
  EXPECT_EQ(list_offset(2, kLatestTimestamp).offset, 2);
}

TEST_F(Replication, CompletesDeleteRecordsWhenEveryLiveReplicaHasDeleted) {
  produce(1, {"a", "b"});
  separate(1, 3);
  EXPECT_EQ(delete_before(2, 100).error, KafkaError::kRequestTimedOut);
  cluster_.network().heal();
  EXPECT_EQ(delete_before(2).log_start, 2);
  for (const NodeId node : cluster_.nodes())
    EXPECT_EQ(offsets(node).log_start, 2) << node;
}

TEST_F(Replication, RestartsAWipedFollowerInsideTheLeadersFirstBatch) {
  produce(1, {"a", "b"});
  ASSERT_EQ(delete_before(2).error, KafkaError::kNone);
  cluster_.machine(3).crash(simulation::Crash::kKill);
  cluster_.machine(3).wipe();
  cluster_.machine(3).start();
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  cluster_.run_for(100);
  EXPECT_EQ(offsets(3).log_start, 2);
  EXPECT_EQ(stored(3), stored(1));
}

TEST_F(Replication, DeletesRecordsOnAFollowerThatCannotAppend) {
  cluster_.log(3, name_)->flush(nullptr);
  cluster_.run_for(100);
  SimDisk& disk = cluster_.machine(3).disk();
  disk.set_capacity(disk.used_bytes() + 50'000);
  ASSERT_EQ(produce(1, {std::string(200'000, 'x')}).error, KafkaError::kNone);
  ASSERT_EQ(state().isr, (NodeIds{1, 2}));
  EXPECT_EQ(delete_before(1).log_start, 1);
}

TEST_F(Replication, DeletesRecordsOnAFollowerWithATailAndNoFreeByte) {
  cluster_.run_for(5'000);  // until the reserve, which covers the tail, has been written
  ASSERT_EQ(produce(1, {std::string(5'000, 't')}).error, KafkaError::kNone);
  SimDisk& disk = cluster_.machine(3).disk();
  disk.set_capacity(disk.used_bytes());
  ASSERT_EQ(produce(1, {std::string(200'000, 'x')}).error, KafkaError::kNone);
  ASSERT_EQ(state().isr, (NodeIds{1, 2}));
  EXPECT_EQ(delete_before(2).log_start, 2);
}

TEST_F(Replication, ReadmitsAFollowerWhoseDiskWasFull) {
  SimDisk& disk = cluster_.machine(3).disk();
  disk.set_capacity(disk.used_bytes());
  ASSERT_EQ(produce(1, {std::string(200'000, 'x')}).error, KafkaError::kNone);
  ASSERT_EQ(state().isr, (NodeIds{1, 2}));
  disk.set_capacity(-1);
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  EXPECT_TRUE(stored(3) == stored(1));
}

TEST_F(Replication, SendsNothingThatAFullLeaderDiscards) {
  SimDisk& disk = cluster_.machine(1).disk();
  disk.set_capacity(disk.used_bytes() + 50'000);
  EXPECT_EQ(produce(1, {std::string(200'000, 'x')}).error, KafkaError::kKafkaStorageError);
  disk.set_capacity(-1);
  cluster_.run_for(5'000);
  ASSERT_EQ(produce(1, {"a"}).error, KafkaError::kNone);
  for (const NodeId node : cluster_.nodes())
    EXPECT_TRUE(stored(node) == (Values{"first", "a"})) << node;
}

TEST_F(Replication, LeavesIdlePartitionsOutOfEveryRound) {
  cluster_.controller().create_topic("idle", std::vector<NodeIds>(40, NodeIds{1, 2, 3}));
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  cluster_.run_for(1'000);
  const auto largest = std::make_shared<std::size_t>(0);
  cluster_.network().intercept([largest](const simulation::Packet& packet) {
    if (packet.api == kFetch && packet.from + packet.to == 1 + 2)
      *largest = std::max(*largest, packet.frame.size());
    return simulation::Fate::kDelivered;
  });
  ASSERT_EQ(produce(1, {"a"}).error, KafkaError::kNone);
  cluster_.run_for(1'000);
  EXPECT_GT(*largest, 0U);
  EXPECT_LT(*largest, 250U);
}

/// The fetch session of an idle partition has the leader's offsets in only one response. Without
/// them a follower does not know its lag, and a replica under repair does not become electable.
class UnusedResponse : public Replication {
 protected:
  Offset lag_of_follower() {
    return cluster_.machine(3).broker()->topics().find(name_.topic, 0)->replica->status().lag;
  }
  /// Holds the packets from broker 2 to 3, from the first such request of 3 until `heal`.
  void hold_response_to(std::int16_t api) {
    cluster_.network().intercept([this, api](const simulation::Packet& packet) {
      if (packet.from == 3 && packet.to == 2 && packet.api == api && !packet.is_response &&
          !std::exchange(is_held_, true))
        cluster_.network().block(2, 3);
      return simulation::Fate::kDelivered;
    });
  }
  void delete_on_broker_2(const std::string& topic, Offset offset) {
    const DeleteRecordsRequest request{{{topic, {{0, offset}}}}, 100};
    call<DeleteRecordsResponse>(2, kDeleteRecords, 2, request);
    ASSERT_EQ(cluster_.log(2, {topic, 0})->offsets().log_start, offset);
  }

  bool is_held_ = false;
  bool loses_fetches_ = true;
};

TEST_F(UnusedResponse, IsRepeatedIfTheLogWasEmptiedDuringTheFetch) {
  cluster_.run_for(100);
  cluster_.network().isolate(3);
  ASSERT_TRUE(cluster_.controller().move_leader(name_, 2));
  cluster_.run_for(100);
  hold_response_to(kFetch);
  cluster_.network().heal();
  ASSERT_TRUE(cluster_.run_until([this] { return is_held_; }));
  cluster_.log(3, name_)->truncate_fully(1, nullptr);  // like retention, this keeps only the end
  cluster_.run_for(100);
  ASSERT_EQ(cluster_.log(3, name_)->leader_epoch(), kNoLeaderEpoch);
  ASSERT_EQ(lag_of_follower(), kNoOffset);

  cluster_.network().heal();
  cluster_.run_for(1'000);

  EXPECT_EQ(lag_of_follower(), 0);
}

TEST_F(UnusedResponse, IsRepeatedIfItCausedARestartThatEndedBeforeTheNextFetch) {
  cluster_.controller().create_topic("u", {{2, 1, 3}});
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  ASSERT_EQ(produce(1, {"a"}).error, KafkaError::kNone);
  cluster_.machine(3).crash(simulation::Crash::kKill);  // before it learns that "a" is committed
  ASSERT_TRUE(cluster_.controller().move_leader(name_, 2));
  cluster_.run_for(3'000);
  Buffer batch = batch_of({"b"});
  call<ProduceResponse>(2, kProduce, 12, produce_to("u", 0, batch));
  cluster_.run_for(100);
  delete_on_broker_2("t", 2);
  delete_on_broker_2("u", 1);
  // One fetch gets both partitions. "u" is out of range, so the next one waits for ListOffsets.
  cluster_.network().intercept([this](const simulation::Packet& packet) {
    const bool is_lost = loses_fetches_ && packet.from == 3 && packet.to == 2;
    return is_lost ? simulation::Fate::kLost : simulation::Fate::kDelivered;
  });
  cluster_.machine(3).start();
  cluster_.run_for(2'000);
  hold_response_to(kListOffsets);
  loses_fetches_ = false;
  ASSERT_TRUE(cluster_.run_until([this] { return is_held_; }));
  cluster_.run_for(100);
  ASSERT_EQ(offsets(3).log_start, 2);
  ASSERT_EQ(lag_of_follower(), kNoOffset);

  cluster_.network().heal();
  cluster_.run_for(1'000);

  EXPECT_EQ(lag_of_follower(), 0);
}

TEST_F(Replication, ServesAFollowerWithoutASessionPastTheHighWatermark) {
  separate(1, 3);
  produce(1, {"a"}, 1);
  const FetchPartitionsResponse response = fetch(follower_request(1));
  EXPECT_EQ(response.session, 0);
  EXPECT_EQ(values_of(response.topics.at(0).partitions.at(0)), Values{"a"});
  EXPECT_EQ(response.topics[0].partitions[0].high_watermark, 1);
  fetch(follower_request(2));
  cluster_.run_for(20);
  EXPECT_EQ(offsets(1).high_watermark, 2);
}

TEST_F(Replication, DoesNotCountThePositionOfADivergingOrReplacedFollower) {
  separate(1, 3);
  produce(1, {"a"}, 1);
  EXPECT_EQ(fetch(follower_request(5)).topics.at(0).partitions.at(0).diverging_end, 2);
  FetchPartitionsRequest replaced = follower_request(2);
  --replaced.replica_epoch;
  EXPECT_EQ(fetch(replaced).topics.at(0).partitions.at(0).error, KafkaError::kNotLeaderOrFollower);
  cluster_.run_for(20);
  EXPECT_EQ(offsets(1).high_watermark, 1);
}

TEST_F(Replication, ChecksTheIdAndEpochOfAFetchSession) {
  FetchPartitionsRequest request = follower_request(1);
  request.session_epoch = 0;
  request.session = fetch(request).session;
  ASSERT_NE(request.session, 0);
  request.topics.clear();
  request.session_epoch = 1;
  const FetchPartitionsResponse unchanged = fetch(request);
  EXPECT_EQ(unchanged.error, KafkaError::kNone);
  EXPECT_TRUE(unchanged.topics.empty());
  EXPECT_EQ(fetch(request).error, KafkaError::kInvalidFetchSessionEpoch);
  request.session_epoch = -1;  // closes it
  fetch(request);
  request.session_epoch = 2;
  EXPECT_EQ(fetch(request).error, KafkaError::kFetchSessionIdNotFound);
}

class ThrottledReplication : public Replication,
                             public ::testing::WithParamInterface<std::string> {};

TEST_P(ThrottledReplication, LimitsAReplicaThatCatchesUpButNotTheIsr) {
  constexpr std::size_t kRate = 1'000;
  cluster_.machine(3).crash(simulation::Crash::kKill);
  cluster_.machine(3).options().cluster.value().replication.fetch_bytes_max = 1;
  cluster_.controller().configure_topic("t", GetParam() + ".replication.throttled.replicas", "*");
  cluster_.controller().append_record(
      simulation::config_record(simulation::ConfigOwner::kBroker, GetParam() == "leader" ? "1" : "",
                                GetParam() + ".replication.throttled.rate", std::to_string(kRate)));
  ASSERT_TRUE(cluster_.run_until([this] { return state().isr.size() == 2; }));
  const std::int64_t start_ms = cluster_.elapsed_ms();
  for (int i = 0; i < 10; ++i)
    ASSERT_EQ(produce(1, {std::string(kRate, 'x')}).error, KafkaError::kNone);
  EXPECT_LT(cluster_.elapsed_ms() - start_ms, 1'000);
  cluster_.run_for(12'000);  // the bytes of the ISR count against the rate too
  cluster_.machine(3).start();
  cluster_.run_for(6'000);
  EXPECT_GT(offsets(3).log_end, 3);
  EXPECT_LT(offsets(3).log_end, 11);
  EXPECT_TRUE(cluster_.await_stable()) << cluster_.instability();
}

INSTANTIATE_TEST_SUITE_P(Sides, ThrottledReplication, ::testing::Values("leader", "follower"));

}  // namespace
}  // namespace oncelog::tools::broker
