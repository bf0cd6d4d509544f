// KIP-848 groups on a single node: restarts, patterns, offsets, settings and conversions.
#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/protocol/messages/embedded_protocol.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/topics/topic_changes.h"

namespace oncelog::tools::broker {

namespace {

class ConsumerProtocol : public ::testing::Test {
 protected:
  ConsumerProtocol() { create("a"); }

  template <class Response, class Request>
  Response call(std::int16_t key, std::int16_t version, Request request) {
    return SimClient(sim_).call<Response>(key, version, std::move(request));
  }
  void create(const std::string& topic) {
    SimClient client(sim_);
    create_topic(client, topic, 2);
  }
  static ConsumerHeartbeatRequest member(const std::string& id, const std::string& pattern = "a") {
    return {.group = "g",
            .member = id,
            .rebalance_timeout_ms = 60'000,
            .pattern = pattern,
            .owned = std::vector<PartitionsById>()};
  }
  ConsumerHeartbeatResponse send(const ConsumerHeartbeatRequest& request) {
    return call<ConsumerHeartbeatResponse>(68, 1, request);
  }
  /// Accepts the assignment, and returns its size.
  std::size_t beat(ConsumerHeartbeatRequest& request) {
    const ConsumerHeartbeatResponse response = send(request);
    request.epoch = response.epoch;
    request.owned = response.assignment;
    return partition_set(response.assignment.value()).size();
  }
  void leave(const std::string& id) {
    EXPECT_EQ(send({"g", id, kLeaveEpoch}).error, KafkaError::kNone);
  }
  JoinGroupResponse join_classic(const std::string& id,
                                 const std::vector<std::int32_t>& owned = {}) {
    const std::string subscription = encode_embedded(EmbeddedSubscription{
        .topics = {"a"}, .user_data = std::string(padding_, 0), .owned = {{"a", owned}}});
    return call<JoinGroupResponse>(
        11, 3,
        JoinGroupRequest{"g", 60'000, 60'000, id, {}, "consumer", {{"range", subscription}}});
  }
  std::vector<std::int32_t> sync_classic(const JoinGroupResponse& joined,
                                         const std::string& user_data = "") {
    const std::string all = encode_embedded(EmbeddedAssignment{0, {{"a", {0, 1}}}, user_data});
    const auto synced = call<SyncGroupResponse>(
        14, 3, SyncGroupRequest{"g", joined.generation, joined.member, {}, {{joined.member, all}}});
    return decode_embedded<EmbeddedAssignment>(synced.assignment).value().topics.at(0).partitions;
  }
  KafkaError classic_beat(const JoinGroupResponse& joined) {
    return call<HeartbeatResponse>(12, 3, HeartbeatRequest{"g", joined.generation, joined.member})
        .error;
  }
  std::string listed_type() {
    return call<ListGroupsResponse>(16, 5, ListGroupsRequest{}).groups.at(0).type;
  }
  KafkaError configure(const std::string& name, const std::string& value) {
    return call<AlterConfigsResponse>(44, 1, ChangeConfigsRequest{{{32, "g", {{name, 0, value}}}}})
        .results.at(0)
        .error;
  }
  std::size_t offsets_on_day(std::int64_t day) {
    sim_.io().clock().set_wall_ms(SimClock::kStartMs + day * 86'400'000);
    sim_.broker().groups().expire([] {});
    sim_.run_for(100);
    return sim_.broker().offsets()->offsets("g")->size();
  }

  std::size_t padding_ = 0;  // of classic subscriptions
  SimBroker sim_{[](BrokerOptions& options) { options.group.consumer.assignment_interval.ms = 0; }};
};

TEST_F(ConsumerProtocol, APatternFollowsTheTopicsAndSurvivesACrash) {
  EXPECT_EQ(send(member("m", "(a)\\1")).error, KafkaError::kInvalidRegularExpression);
  ConsumerHeartbeatRequest m = member("m", "a\\d*");
  EXPECT_EQ(beat(m), 2U);
  const std::int32_t epoch = m.epoch;
  create("a1x");
  sim_.kill();
  beat(m);
  EXPECT_EQ(m.epoch, epoch);
  create("a1");
  EXPECT_EQ(beat(m), 4U);
}

TEST_F(ConsumerProtocol, AnEarlierEpochCommitsInATransactionOnlyForPartitionsThatStayed) {
  ConsumerHeartbeatRequest m = member("m");
  beat(m);
  const std::int32_t earlier = m.epoch;
  send(member("n"));
  beat(m);
  beat(m);
  const std::int32_t kept = m.owned->at(0).partitions.at(0);
  leave("n");
  ASSERT_EQ(beat(m), 2U);
  sim_.kill();
  const ProducerIdentity producer =
      call<InitProducerIdResponse>(22, 4, InitProducerIdRequest{"p", 60'000, {}}).producer;
  for (const std::int32_t number : {0, 1}) {
    const TxnOffsetCommitRequest request{
        "p", "g", producer.id, producer.epoch, {earlier, "m", {}}, {{"a", {{number, 1, -1, ""}}}}};
    EXPECT_EQ(call<TxnOffsetCommitResponse>(28, 5, request).topics.at(0).partitions.at(0).error,
              number == kept ? KafkaError::kNone : KafkaError::kIllegalGeneration);
  }
}

TEST_F(ConsumerProtocol, OffsetsOutlastTheLastSubscriberByTheRetentionTime) {
  ASSERT_TRUE(sim_.broker().offsets()->commit("g", {{{"a", 0}, 1}, {{"other", 0}, 1}}).ok());
  send(member("m"));
  EXPECT_EQ(offsets_on_day(10), 1U);
  leave("m");
  sim_.restart();
  EXPECT_EQ(offsets_on_day(16), 1U);
  EXPECT_EQ(offsets_on_day(18), 0U);
  EXPECT_EQ(*sim_.broker().offsets()->group_type("g"), GroupType::kNone);
}

TEST_F(ConsumerProtocol, AGroupsOverridesAreCheckedAndStored) {
  EXPECT_EQ(configure("consumer.heartbeat.interval.ms", "7000"), KafkaError::kNone);
  EXPECT_EQ(configure("consumer.heartbeat.interval.ms", "70"), KafkaError::kInvalidConfig);
  EXPECT_EQ(configure("consumer.hartbeat.interval.ms", "7000"), KafkaError::kInvalidConfig);
  EXPECT_EQ(configure("consumer.session.timeout.ms", "55000"), KafkaError::kNone);
  sim_.kill();
  EXPECT_EQ(send(member("m")).interval_ms, 7000);
  const auto described =
      call<DescribeConfigsResponse>(32, 4, DescribeConfigsRequest{{{32, "g", {}}}});
  EXPECT_EQ(described.results.at(0).configs.back().value, "55000");
  sim_.run_for(54'000);
  EXPECT_EQ(sim_.broker().groups().find_consumers("g")->members().size(), 1U);
  sim_.run_for(2'000);
  EXPECT_EQ(sim_.broker().groups().find_consumers("g")->members().size(), 0U);
}

TEST_F(ConsumerProtocol, AClassicGroupIsConvertedAndConvertedBackThroughCrashes) {
  JoinGroupResponse classic = join_classic("");
  sync_classic(classic);
  ConsumerHeartbeatRequest m = member("m");
  EXPECT_EQ(beat(m), 0U);
  sim_.kill();
  EXPECT_EQ(listed_type(), "consumer");
  EXPECT_EQ(classic_beat(classic), KafkaError::kRebalanceInProgress);
  const std::vector<std::int32_t> kept = sync_classic(join_classic(classic.member, {0, 1}));
  EXPECT_EQ(beat(m), 0U);
  classic = join_classic(classic.member, kept);
  EXPECT_EQ(beat(m), 1U);

  leave("m");
  EXPECT_EQ(listed_type(), "classic");
  sim_.kill();
  EXPECT_EQ(classic_beat(classic), KafkaError::kRebalanceInProgress);
  join_classic(classic.member, kept);
  EXPECT_EQ(sync_classic(join_classic(classic.member, kept)).size(), 2U);
  EXPECT_EQ(*sim_.broker().offsets()->group_type("g"), GroupType::kClassic);
}

TEST_F(ConsumerProtocol, AJoinReplacesTheWholeSubscriptionOfAStaticMember) {
  create("b");
  for (const std::string successor : {"m", "n"}) {
    ConsumerHeartbeatRequest m = member("m", "a|b");
    m.instance = "pod";
    ASSERT_EQ(beat(m), 4U);
    send({"g", "m", kStaticLeaveEpoch, "pod"});
    ConsumerHeartbeatRequest next = member(successor);
    next.instance = "pod";
    next.pattern.reset();
    next.topics = std::vector<std::string>{"b"};
    EXPECT_EQ(beat(next), 2U);
    send({"g", successor, kStaticLeaveEpoch, "pod"});
    m = member("m", "a");
    m.instance = "pod";
    EXPECT_EQ(beat(m), 2U);
    leave("m");
  }
}

TEST_F(ConsumerProtocol, AStaticMemberReturnsToTheClassicProtocolWithoutARebalance) {
  ConsumerHeartbeatRequest m = member("m");
  m.instance = "pod";
  m.pattern.reset();
  m.topics = std::vector<std::string>{"a"};
  beat(m);
  send({"g", "m", kStaticLeaveEpoch, "pod"});
  sim_.kill();
  JoinGroupRequest join{"g", 60'000, 60'000, "", "pod", "consumer", {}};
  join.protocols = {{"range", encode_embedded(EmbeddedSubscription{.topics = {"a"}})}};
  const auto classic = call<JoinGroupResponse>(11, 5, join);
  EXPECT_EQ(sync_classic(classic).size(), 2U);
  EXPECT_EQ(classic_beat(classic), KafkaError::kNone);

  sim_.broker().topic_changes().extend("a", 3, [](const Status&) {});
  sim_.run_for(100);
  EXPECT_EQ(classic_beat(classic), KafkaError::kRebalanceInProgress);
  join.member = classic.member;
  call<JoinGroupResponse>(11, 5, join);
  EXPECT_EQ(listed_type(), "classic");
}

TEST_F(ConsumerProtocol, AConversionDuringARebalanceKeepsACooperativeMembersPartitions) {
  const JoinGroupResponse classic = join_classic("");
  sync_classic(classic);
  join_classic(classic.member, {0, 1});
  ConsumerHeartbeatRequest m = member("m");
  EXPECT_EQ(beat(m), 0U);
}

TEST_F(ConsumerProtocol, ARefusedConversionLeavesTheClassicGroupAlone) {
  JoinGroupResponse classic = join_classic("");
  sync_classic(classic, "tasks");
  EXPECT_EQ(send(member("m")).error, KafkaError::kGroupIdNotFound);
  classic = join_classic(classic.member);
  sync_classic(classic);
  ASSERT_TRUE(
      apply_settings(sim_.options(), {{"group.consumer.migration.policy", "Downgrade"}}).ok());
  sim_.restart();
  EXPECT_EQ(send(member("m")).error, KafkaError::kGroupIdNotFound);
  EXPECT_EQ(classic_beat(classic), KafkaError::kNone);
}

TEST_F(ConsumerProtocol, AConversionThatIsTooLargeIsReversed) {
  const JoinGroupResponse classic = join_classic("");
  sync_classic(classic);
  ConsumerHeartbeatRequest m = member("m");
  for (m.topics.emplace(); m.topics->size() < 50;)
    m.topics->emplace_back(30'000 + m.topics->size(), 'x');
  EXPECT_EQ(send(m).error, KafkaError::kUnknownServerError);
  EXPECT_EQ(listed_type(), "classic");
  EXPECT_EQ(sync_classic(join_classic(classic.member)).size(), 2U);
}

TEST_F(ConsumerProtocol, AGroupTooLargeToConvertBackStillFollowsItsTopics) {
  send(member("m"));
  padding_ = 800'000;
  const std::string id = join_classic("").member;
  leave("m");
  const JoinGroupResponse classic = join_classic(id);
  EXPECT_EQ(sync_classic(classic).size(), 2U);
  EXPECT_EQ(listed_type(), "consumer");
  EXPECT_EQ(classic_beat(classic), KafkaError::kNone);

  sim_.broker().topic_changes().extend("a", 3, [](const Status&) {});
  sim_.run_for(100);
  EXPECT_EQ(classic_beat(classic), KafkaError::kRebalanceInProgress);
  EXPECT_EQ(sync_classic(join_classic(id)).size(), 3U);
}

TEST_F(ConsumerProtocol, LimitsTheNamesThatAGroupSubscribesTo) {
  const auto join = [&](const std::string& id, const std::string& prefix) {
    ConsumerHeartbeatRequest m = member(id);
    for (m.topics.emplace(); m.topics->size() < 30'000;)
      m.topics->push_back(prefix + std::to_string(m.topics->size()));
    return send(m).error;
  };
  EXPECT_EQ(join("m", "x"), KafkaError::kNone);
  EXPECT_EQ(join("n", "x"), KafkaError::kNone);
  EXPECT_EQ(join("o", "y"), KafkaError::kGroupMaxSizeReached);
}

TEST_F(ConsumerProtocol, ARecordBeyondTheLimitsOfARequestIsLoaded) {
  ConsumerHeartbeatRequest m = member("m");
  m.rack = std::string(30'000, 'r');
  beat(m);
  m.rack.reset();
  for (m.topics.emplace(); m.topics->size() < 2000;)
    m.topics->push_back(std::to_string(m.topics->size()));
  beat(m);
  sim_.kill();
  EXPECT_EQ(beat(m), 2U);
}

TEST(ConsumerGroupSettings, AreCheckedAndAcceptAJavaBrokersAssignors) {
  BrokerOptions options;
  EXPECT_EQ(apply_settings(options, {{"group.consumer.assignors", "[com.example.Own, range]"}})
                .value()
                .size(),
            1U);
  EXPECT_EQ(options.group.consumer.assignors, std::vector<std::string>{"range"});
  EXPECT_EQ(apply_settings(options, {{"group.consumer.assignors", ""}}).value().size(), 1U);
  EXPECT_EQ(
      apply_settings(options, {{"group.consumer.max.session.timeout.ms", "10"}}).value().size(),
      1U);
  EXPECT_FALSE(apply_settings(options, {{"group.consumer.migration.policy", "both"}}).ok());
  EXPECT_FALSE(apply_settings(options, {{"group.consumer.session.timeout.ms", "5000"}}).ok());
}

}  // namespace

}  // namespace oncelog::tools::broker
