// Groups and their offsets as the leadership of __consumer_offsets moves.
#include "tests/tools/broker/coordination/coordinated_cluster.h"
#include "tools/broker/protocol/messages/consumer_group.h"
#include "tools/broker/protocol/messages/topics.h"
#include "tools/broker/status/broker_status.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::int16_t kJoinGroupKey = 11;
constexpr std::int16_t kHeartbeatKey = 12;
constexpr std::int16_t kSyncGroupKey = 14;
constexpr std::int16_t kDescribeGroupsKey = 15;
constexpr std::int16_t kListGroupsKey = 16;
constexpr std::int16_t kDeleteGroupsKey = 42;

JoinGroupRequest join_request(const std::string& member = "") {
  return {.group = "readers",
          .session_timeout_ms = 30'000,
          .rebalance_timeout_ms = 30'000,
          .member = member,
          .protocol_type = "consumer",
          .protocols = {{"range", ""}}};
}

std::vector<CommittedOffsets> at_offset(Offset offset) {
  return {{kOrders.topic, {{0, offset, kNoLeaderEpoch, ""}}}};
}

class ClusterGroups : public CoordinatedCluster {
 protected:
  JoinGroupResponse join_and_sync() {
    JoinGroupResponse joined = call<JoinGroupResponse>({2, kJoinGroupKey, 3}, join_request());
    EXPECT_EQ(joined.error, KafkaError::kNone);
    const SyncGroupRequest sync{"readers", joined.generation, joined.member};
    EXPECT_EQ(call<SyncGroupResponse>({2, kSyncGroupKey, 2}, sync).error, KafkaError::kNone);
    return joined;
  }
  KafkaError heartbeat_at(NodeId node, const JoinGroupResponse& joined) {
    const HeartbeatRequest request{"readers", joined.generation, joined.member};
    return call<HeartbeatResponse>({node, kHeartbeatKey, 2}, request).error;
  }
  KafkaError commit_at(NodeId node, Offset offset) {
    const OffsetCommitRequest request{"readers", {}, -1, at_offset(offset)};
    return call<OffsetCommitResponse>({node, api::kOffsetCommit, 8}, request)
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  KafkaError commit_in(const ProducerIdentity& producer, Offset offset, std::int16_t version) {
    const TxnOffsetCommitRequest request{"billing",      "readers", producer.id,
                                         producer.epoch, {},        at_offset(offset)};
    return call<TxnOffsetCommitResponse>({leader_of(kOffsetsLog), api::kTxnOffsetCommit, version},
                                         request)
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  OffsetFetchResponse::Partition fetch_at(NodeId node) {
    OffsetFetchRequest request;
    request.group = "readers";
    request.topics = {{{kOrders.topic, {0}}}};
    request.stable = true;
    return call<OffsetFetchBatchResponse>({node, api::kOffsetFetch, 8},
                                          OffsetFetchBatchRequest{{request}})
        .groups.at(0)
        .topics.at(0)
        .partitions.at(0);
  }
  std::vector<ListGroupsResponse::Group> list_at(NodeId node) {
    const auto response = call<ListGroupsResponse>({node, kListGroupsKey, 5}, ListGroupsRequest{});
    EXPECT_EQ(response.error, KafkaError::kNone);
    return response.groups;
  }
  KafkaError delete_at(NodeId node) {
    return call<DeleteGroupsResponse>({node, kDeleteGroupsKey, 2}, DeleteGroupsRequest{{"readers"}})
        .groups.at(0)
        .error;
  }
};

TEST_F(ClusterGroups, LagIsUnknownWhileTheCoordinatorsReplicaIsOutOfSync) {
  const auto lag = [this] {
    std::optional<std::int64_t> found;
    collect_status(*cluster().machine(2).broker(), [&](const BrokerStatus& status) {
      found = status.groups.at(0).places.at(0).lag();
    });
    cluster().run_until([&] { return found.has_value(); });
    return found;
  };
  ASSERT_EQ(commit_at(2, 0), KafkaError::kNone);
  EXPECT_EQ(lag(), 0);
  const ProducerIdentity producer = init();
  cluster().network().block(2, 3);
  ASSERT_EQ(produce(producer, 0), KafkaError::kNone);
  cluster().run_for(400);
  EXPECT_EQ(lag(), -1);
}

TEST_F(ClusterGroups, OnlyTheLeaderOfTheirPartitionServesThem) {
  ASSERT_EQ(commit_at(2, 5), KafkaError::kNone);
  EXPECT_EQ(commit_at(1, 6), KafkaError::kNotCoordinator);
  EXPECT_EQ(fetch_at(1).error, KafkaError::kNotCoordinator);
  EXPECT_EQ(delete_at(1), KafkaError::kNotCoordinator);
  EXPECT_EQ(call<JoinGroupResponse>({1, kJoinGroupKey, 3}, join_request()).error,
            KafkaError::kNotCoordinator);
  EXPECT_EQ(
      call<DescribeGroupsResponse>({1, kDescribeGroupsKey, 5}, DescribeGroupsRequest{{"readers"}})
          .groups.at(0)
          .error,
      KafkaError::kNotCoordinator);
  EXPECT_TRUE(list_at(1).empty());
  EXPECT_EQ(list_at(2).size(), 1U);

  EXPECT_EQ(delete_at(2), KafkaError::kNone);
  move_leader(kOffsetsLog, 1);
  EXPECT_EQ(fetch_at(1).offset, kNoOffset);
  EXPECT_TRUE(list_at(1).empty());
}

TEST_F(ClusterGroups, KeepTheirMembersAndOffsetsWhenTheCoordinatorDies) {
  ASSERT_EQ(commit_at(2, 5), KafkaError::kNone);
  const JoinGroupResponse joined = join_and_sync();

  cluster().machine(2).crash(Crash::kPowerLoss);
  ASSERT_TRUE(cluster().run_until([&] { return leader_of(kOffsetsLog) == 3; }));
  cluster().run_for(500);

  EXPECT_EQ(fetch_at(3).offset, 5);
  EXPECT_EQ(heartbeat_at(3, joined), KafkaError::kNone);
  EXPECT_EQ(list_at(3).at(0).state, "Stable");
}

TEST_F(ClusterGroups, WaitingJoinsAndSyncsFailWhenTheLeadershipEnds) {
  const JoinGroupResponse first = join_and_sync();
  const auto joining = send<JoinGroupResponse>({2, kJoinGroupKey, 3}, join_request());
  cluster().run_for(100);
  ASSERT_FALSE(joining->has_value());
  move_leader(kOffsetsLog, 3);
  EXPECT_EQ(joining->value().error, KafkaError::kNotCoordinator);
  EXPECT_EQ(heartbeat_at(2, first), KafkaError::kNotCoordinator);

  const auto second = send<JoinGroupResponse>({3, kJoinGroupKey, 3}, join_request());
  cluster().run_for(100);
  call<JoinGroupResponse>({3, kJoinGroupKey, 3}, join_request(first.member));
  cluster().run_for(100);
  const auto syncing = send<SyncGroupResponse>(
      {3, kSyncGroupKey, 2},
      SyncGroupRequest{"readers", second->value().generation, second->value().member});
  cluster().run_for(100);
  ASSERT_FALSE(syncing->has_value());
  move_leader(kOffsetsLog, 1);
  EXPECT_EQ(syncing->value().error, KafkaError::kNotCoordinator);
}

TEST_F(ClusterGroups, ANewCoordinatorLoadsUntilItsLogIsCommitted) {
  const JoinGroupResponse joined = join_and_sync();
  cluster().network().block(1, 2);
  cluster().network().block(1, 3);
  send<OffsetCommitResponse>(
      {2, api::kOffsetCommit, 8},
      OffsetCommitRequest{"readers", {joined.generation, joined.member, {}}, -1, at_offset(9)});
  cluster().run_for(50);
  ASSERT_TRUE(cluster().controller().move_leader(kOffsetsLog, 3));
  cluster().run_for(50);

  EXPECT_EQ(fetch_at(3).error, KafkaError::kCoordinatorLoadInProgress);
  EXPECT_EQ(call<ListGroupsResponse>({3, kListGroupsKey, 5}, ListGroupsRequest{}).error,
            KafkaError::kCoordinatorLoadInProgress);
  EXPECT_EQ(heartbeat_at(3, joined), KafkaError::kNone) << "Java consumers fail on the error";

  cluster().network().heal();
  settle();
  cluster().run_for(500);
  EXPECT_EQ(fetch_at(3).offset, 9);
}

TEST_F(ClusterGroups, Version2OffsetsTakeEffectWithTheirTransaction) {
  ProducerIdentity producer = init();
  ASSERT_EQ(commit_in(producer, 5, 5), KafkaError::kNone);
  EXPECT_EQ(fetch_at(2).error, KafkaError::kUnstableOffsetCommit);
  move_leader(kOffsetsLog, 3);
  EXPECT_EQ(fetch_at(3).error, KafkaError::kUnstableOffsetCommit);
  producer = end(producer, true).producer;

  ASSERT_EQ(commit_in(producer, 6, 5), KafkaError::kNone);
  ASSERT_EQ(end(producer, false).error, KafkaError::kNone);
  ASSERT_TRUE(await_markers(kOffsetsLog));
  EXPECT_EQ(fetch_at(3).offset, 5);
}

TEST_F(ClusterGroups, Version1OffsetsNeedAddOffsetsToTxn) {
  const ProducerIdentity producer = init();
  EXPECT_EQ(commit_in(producer, 5, 4), KafkaError::kTransactionAbortable);
  const AddOffsetsToTxnRequest request{"billing", producer, "readers"};
  ASSERT_EQ(call<AddOffsetsToTxnResponse>({1, api::kAddOffsetsToTxn, 3}, request).error,
            KafkaError::kNone);
  ASSERT_EQ(commit_in(producer, 5, 4), KafkaError::kNone);
  ASSERT_EQ(end(producer, true, 4).error, KafkaError::kNone);
  ASSERT_TRUE(await_markers(kOffsetsLog));
  EXPECT_EQ(fetch_at(2).offset, 5);
}

TEST_F(ClusterGroups, LoseTheOffsetsOfADeletedTopicButNotOfItsSuccessor) {
  ASSERT_EQ(commit_at(2, 5), KafkaError::kNone);
  cluster().controller().delete_topic(kOrders.topic);
  cluster().controller().create_topic(kOrders.topic, {{1, 2, 3}});
  settle();
  EXPECT_EQ(fetch_at(2).offset, kNoOffset);

  ASSERT_EQ(commit_at(2, 1), KafkaError::kNone);
  cluster().run_for(3000);
  EXPECT_EQ(fetch_at(2).offset, 1);
}

TEST_F(ClusterGroups, LoseTheOffsetsOfATopicThatWasDeletedWithoutACoordinator) {
  ASSERT_EQ(commit_at(2, 5), KafkaError::kNone);
  cluster().machine(2).crash(simulation::Crash::kKill);
  cluster().controller().delete_topic(kOrders.topic);
  cluster().controller().create_topic(kOrders.topic, {{1, 2, 3}});
  cluster().machine(2).start();
  settle();

  const auto found = fetch_at(cluster().controller().leader_of(kOffsetsLog));
  EXPECT_EQ(found.error, KafkaError::kNone);
  EXPECT_EQ(found.offset, kNoOffset);
}

TEST_F(ClusterGroups, DoNotReplaceAShareGroup) {
  // The key of Kafka's ShareGroupMetadata record, and a value with version 0 and epoch 1.
  using namespace std::string_view_literals;
  RecordBatchBuilder builder(RecordBatchOptions{});
  builder.add({.timestamp_ms = SimClock::kStartMs,
               .key = "\0\13\0\7readers"sv,
               .value = "\0\0\0\0\0\1\0"sv});
  AppendOptions options;
  options.origin = AppendOrigin::kCoordinator;
  cluster().log(2, kOffsetsLog)->append(std::move(builder).finish(), options, [](const auto&) {});
  cluster().run_for(1000);
  move_leader(kOffsetsLog, 3);

  EXPECT_EQ(call<JoinGroupResponse>({3, kJoinGroupKey, 3}, join_request()).error,
            KafkaError::kInconsistentGroupProtocol);
  EXPECT_EQ(commit_at(3, 5), KafkaError::kGroupIdNotFound);
  EXPECT_EQ(list_at(3).at(0).type, "share");
}

TEST_F(ClusterGroups, KeepThePartitionCountOfTheirTopic) {
  const CreatePartitionsRequest request{{{kOffsetsLog.topic, 5, {}}}};
  EXPECT_EQ(call<CreatePartitionsResponse>({1, 37, 2}, request).topics.at(0).error,
            KafkaError::kPolicyViolation);
  EXPECT_EQ(commit_at(2, 7), KafkaError::kNone);
}

TEST_F(ClusterGroups, FollowTheLevelOfGroupVersionWithoutARestart) {
  const ConsumerHeartbeatRequest join{.group = "readers",
                                      .member = "a",
                                      .rebalance_timeout_ms = 1000,
                                      .pattern = "orders",
                                      .owned = std::vector<PartitionsById>()};
  for (const int level : {0, 1}) {
    cluster().controller().set_feature("group.version", static_cast<std::int16_t>(level));
    settle();
    EXPECT_EQ(call<ConsumerHeartbeatResponse>({2, api::kConsumerHeartbeat, 1}, join).error,
              level == 0 ? KafkaError::kUnsupportedVersion : KafkaError::kNone);
  }
  EXPECT_EQ(call<ConsumerHeartbeatResponse>({1, api::kConsumerHeartbeat, 1}, join).error,
            KafkaError::kNotCoordinator);
}

TEST_F(ClusterGroups, OutliveTheControllerButNotOnACoordinatorThatWasReplaced) {
  ConsumerHeartbeatRequest request{.group = "readers",
                                   .member = "a",
                                   .rebalance_timeout_ms = 1000,
                                   .pattern = "orders",
                                   .owned = std::vector<PartitionsById>()};
  const auto beat_at = [&](NodeId node) {
    return call<ConsumerHeartbeatResponse>({node, api::kConsumerHeartbeat, 1}, request);
  };
  request = {"readers", "a", beat_at(2).epoch};
  for (const NodeId node : cluster().nodes())
    cluster().network().block(kFirstControllerNode, node);
  cluster().run_for(1200);
  EXPECT_EQ(beat_at(2).error, KafkaError::kNone);

  for (const NodeId node : {1, 3})
    cluster().network().block(node, 2);
  EXPECT_EQ(beat_at(2).error, KafkaError::kCoordinatorNotAvailable);
  request.group = "created-elsewhere";
  EXPECT_EQ(beat_at(2).error, KafkaError::kCoordinatorNotAvailable);
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
