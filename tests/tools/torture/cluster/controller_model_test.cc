// The controller model follows Kafka's rules for elections, sessions and ISR changes.
#include "tools/torture/cluster/controller/controller_model.h"

#include <cstdint>
#include <map>

#include <gtest/gtest.h>

#include "tools/torture/cluster/controller/broker_sessions.h"
#include "tools/torture/cluster/controller/model_requests.h"
#include "tools/torture/cluster/machines/sim_loop.h"

namespace oncelog::tools::broker::simulation {
namespace {

class ControllerModelTest : public ::testing::Test {
 protected:
  ControllerModelTest() {
    for (NodeId node = 1; node <= 4; ++node)
      join(node, false);
    model_.create_topic(name_.topic, {{1, 2, 3}});
  }

  KafkaError register_process(NodeId node, bool is_clean, std::uint8_t directory = 7) {
    const BrokerRegistrationResponse response = sessions_.register_broker(
        {.broker = node,
         .cluster_id = std::string(kSimClusterId),
         .incarnation = {++processes_},
         .features = {{"metadata.version", 33, 33},
                      {"transaction.version", 0, 2},
                      {"group.version", 0, 1},
                      {"eligible.leader.replicas.version", 0, 1}},
         .directories = {TopicId{directory}},
         .previous_broker_epoch = is_clean ? epochs_[node] : kNoBrokerEpoch});
    if (response.error == KafkaError::kNone) epochs_[node] = response.broker_epoch;
    return response.error;
  }
  BrokerHeartbeatResponse beat(NodeId node, bool wants_shut_down = false) {
    return sessions_.heartbeat(
        {node, epochs_[node], model_.log().end_offset() - 1, false, wants_shut_down});
  }
  void join(NodeId node, bool is_clean, std::uint8_t directory = 7) {
    EXPECT_EQ(register_process(node, is_clean, directory), KafkaError::kNone);
    EXPECT_FALSE(beat(node).is_fenced);
  }
  /// Lets the session of `silent` expire.
  void expire(NodeId silent) {
    for (int half = 0; half < 2; ++half) {
      clock_.advance_ms(model_.options().session_timeout_ms / 2);
      for (const auto& [node, broker] : model_.state().brokers) {
        if (node != silent && !broker.is_fenced) beat(node);
      }
      while (loop_.run_one()) {
      }
    }
  }
  AlterPartitionRequest::Partition proposal(const NodeIds& isr) {
    AlterPartitionRequest::Partition wanted{
        0, now().leader_epoch, {}, false, now().partition_epoch};
    for (const NodeId node : isr)
      wanted.isr.push_back({node, epochs_[node]});
    return wanted;
  }
  KafkaError alter(NodeId sender, const AlterPartitionRequest::Partition& wanted) {
    const TopicId id = model_.state().topics.at(name_.topic).id;
    AlterPartitionRequest request{sender, epochs_[sender]};
    request.topics.emplace_back().id = id;
    request.topics.back().partitions.push_back(wanted);
    const AlterPartitionResponse response = model_alter_partition(model_, request);
    return response.topics.at(0).partitions.at(0).error;
  }
  const ModelPartition& now() const { return model_.at(name_); }

  const TopicPartition name_{"t", 0};
  SimClock clock_;
  SimLoop loop_{clock_};
  const Trace trace_{clock_, nullptr};
  ControllerModel model_{{}, trace_};
  BrokerSessions sessions_{model_, loop_};
  std::map<NodeId, std::int64_t> epochs_;
  std::uint8_t processes_ = 0;
};

TEST_F(ControllerModelTest, RefusesANewProcessUntilTheSessionExpires) {
  EXPECT_EQ(register_process(1, true), KafkaError::kDuplicateBrokerRegistration);

  expire(1);

  EXPECT_EQ(partition_text(now()), "leader 2 epoch 1.1 replicas [1,2,3] isr [2,3]");
  EXPECT_EQ(register_process(1, true), KafkaError::kNone);
}

TEST_F(ControllerModelTest, ElectsAnElrMemberOnlyAfterACleanShutdown) {
  for (const NodeId node : {1, 2, 3})
    expire(node);
  EXPECT_EQ(now().elr, (NodeIds{2, 3}));

  join(1, true);
  EXPECT_EQ(now().leader, kNoNode);
  join(2, true);

  EXPECT_EQ(partition_text(now()), "leader 2 epoch 4.4 replicas [1,2,3] isr [2] elr [3]");
}

TEST_F(ControllerModelTest, ElectsTheLastKnownLeaderAfterAllHaveCrashed) {
  for (const NodeId node : {1, 2, 3})
    expire(node);

  join(2, false);
  EXPECT_EQ(now().leader, kNoNode);
  join(3, false);

  EXPECT_EQ(now().leader, 3);
  EXPECT_TRUE(now().is_recovering);
  EXPECT_EQ(alter(3, proposal({3})), KafkaError::kNone);
  EXPECT_FALSE(now().is_recovering);
}

TEST_F(ControllerModelTest, RejectsOutdatedAndIneligibleProposals) {
  const AlterPartitionRequest::Partition before = proposal({1, 2, 3});
  expire(3);
  EXPECT_EQ(alter(1, before), KafkaError::kInvalidUpdateVersion);
  const AlterPartitionRequest::Partition with_old_process = proposal({1, 2, 3});
  EXPECT_EQ(alter(1, with_old_process), KafkaError::kIneligibleReplica);

  join(3, false);

  EXPECT_EQ(alter(1, with_old_process), KafkaError::kIneligibleReplica);
  EXPECT_EQ(alter(2, proposal({1, 2, 3})), KafkaError::kInvalidRequest);
  EXPECT_EQ(alter(1, proposal({1, 2, 3})), KafkaError::kNone);
  EXPECT_TRUE(model_.move_leader(name_, 2));
  EXPECT_EQ(alter(1, before), KafkaError::kFencedLeaderEpoch);
}

TEST_F(ControllerModelTest, ElectsAReplacedDiskOnlyAfterItsAssignment) {
  expire(3);
  join(3, false, 8);
  EXPECT_EQ(alter(1, proposal({1, 2, 3})), KafkaError::kNone);
  EXPECT_FALSE(model_.move_leader(name_, 3));

  const TopicId id = model_.state().topics.at(name_.topic).id;
  AssignReplicasToDirsRequest request{3, epochs_[3]};
  request.directories.emplace_back().id = TopicId{8};
  request.directories[0].topics.emplace_back().id = id;
  request.directories[0].topics[0].partitions.push_back({0});
  model_assign_directories(model_, request);

  EXPECT_TRUE(model_.move_leader(name_, 3));
}

TEST_F(ControllerModelTest, CompletesAReassignmentWhenTheNewReplicaIsInSync) {
  EXPECT_TRUE(model_.reassign(name_, {4, 2, 3}));
  EXPECT_EQ(now().replicas, (NodeIds{1, 2, 3, 4}));

  EXPECT_EQ(alter(1, proposal({1, 2, 3, 4})), KafkaError::kNewLeaderElected);

  EXPECT_EQ(partition_text(now()), "leader 2 epoch 1.2 replicas [2,3,4] isr [2,3,4]");
}

TEST_F(ControllerModelTest, EndsAControlledShutdownOnceTheOthersKnowTheNewLeader) {
  EXPECT_FALSE(beat(1, true).should_shut_down);
  EXPECT_EQ(now().leader, 2);
  EXPECT_FALSE(beat(1, true).should_shut_down);

  for (const NodeId node : {2, 3, 4})
    beat(node);

  EXPECT_TRUE(beat(1, true).should_shut_down);
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
