// Group and transaction requests of which a client may make only a part.
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/net/event_log.h"

namespace oncelog::tools::broker {
namespace {

class CoordinatorRules : public ::testing::Test {
 protected:
  using enum AclOperation;
  using enum KafkaError;
  using Errors = std::map<std::string, KafkaError>;
  using Names = std::vector<std::string>;

  static constexpr std::int16_t kOffsetCommitKey = 8;
  static constexpr std::int16_t kOffsetFetchKey = 9;
  static constexpr std::int16_t kFindCoordinatorKey = 10;
  static constexpr std::int16_t kDescribeGroupsKey = 15;
  static constexpr std::int16_t kListGroupsKey = 16;
  static constexpr std::int16_t kAddOffsetsKey = 25;
  static constexpr std::int16_t kTxnOffsetCommitKey = 28;
  static constexpr std::int16_t kDeleteGroupsKey = 42;
  static constexpr std::int16_t kOffsetDeleteKey = 47;
  static constexpr ResourceType kTopic = ResourceType::kTopic;
  static constexpr ResourceType kGroup = ResourceType::kGroup;
  static constexpr ResourceType kId = ResourceType::kTransactionalId;
  static constexpr ResourceType kCluster = ResourceType::kCluster;

  /// The groups "mine" and "theirs" have offset 1 in the topics "open" and "secret".
  void SetUp() override {
    create_topic(admin_, "open");
    create_topic(admin_, "secret");
    for (const char* group : {"mine", "theirs"})
      commit(admin_, group, {"open", "secret"}, 1);
  }

  void grant(AclOperation operation, ResourceType type, const std::string& name = kClusterResource,
             AclPermission permission = AclPermission::kAllow) {
    const Acl acl{type, name, PatternType::kLiteral, "User:alice", "*", operation, permission};
    sim_.broker().security().apply({{{acl}}});
  }

  static std::vector<CommittedOffsets> offsets_of(const Names& topics, Offset offset) {
    std::vector<CommittedOffsets> offsets;
    for (const std::string& topic : topics)
      offsets.push_back({topic, {{0, offset, kNoLeaderEpoch, {}}}});
    return offsets;
  }
  template <class Topic>
  static Errors errors_of(const std::vector<Topic>& topics, std::string Topic::*name) {
    Errors errors;
    for (const Topic& topic : topics)
      errors[topic.*name] = topic.partitions.at(0).error;
    return errors;
  }
  static Errors errors_of(const CommitAnswers& response) {
    return errors_of(response.topics, &CommitAnswers::Topic::name);
  }
  template <class Partition>
  static Errors errors_of(const std::vector<ByTopic<Partition>>& topics) {
    return errors_of(topics, &ByTopic<Partition>::topic);
  }

  static Errors commit(SimClient& client, const std::string& group, const Names& topics,
                       Offset offset) {
    const OffsetCommitRequest request{group, {}, -1, offsets_of(topics, offset)};
    return errors_of(client.call<OffsetCommitResponse>(kOffsetCommitKey, 8, request));
  }
  static std::map<std::string, Offset> committed(SimClient& client, const std::string& group) {
    const auto response =
        client.call<OffsetFetchResponse>(kOffsetFetchKey, 7, OffsetFetchRequest{group, {}});
    std::map<std::string, Offset> offsets;
    for (const OffsetFetchResponse::Topic& topic : response.topics)
      offsets[topic.name] = topic.partitions.at(0).offset;
    return offsets;
  }
  static Names groups(SimClient& client) {
    Names names;
    for (const auto& group :
         client.call<ListGroupsResponse>(kListGroupsKey, 4, ListGroupsRequest{}).groups) {
      names.push_back(group.name);
    }
    return names;
  }
  static InitProducerIdResponse init(SimClient& client, std::optional<std::string> id) {
    return client.call<InitProducerIdResponse>(kInitProducerId, 4,
                                               InitProducerIdRequest{std::move(id), 60'000, {}});
  }
  static Errors add(SimClient& client, const ProducerIdentity& producer, const Names& topics) {
    AddPartitionsToTxnRequest request{"billing", producer, {}};
    for (const std::string& topic : topics)
      request.topics.push_back({topic, {0}});
    return errors_of(
        client.call<AddPartitionsToTxnResponse>(kAddPartitionsToTxn, 3, request).topics);
  }
  static std::vector<DescribeTransactionsResponse::Transaction> transactions(SimClient& client,
                                                                             const Names& ids) {
    const DescribeTransactionsRequest request{ids};
    return client.call<DescribeTransactionsResponse>(kDescribeTransactions, 0, request)
        .transactions;
  }

  MutedEventLog muted_;
  SimBroker sim_{[](BrokerOptions& options) {
    options.security.authorizer = {true, {"User:admin"}, false};
  }};
  SimClient admin_{sim_, "User:admin"};
  SimClient alice_{sim_, "User:alice"};
};

TEST_F(CoordinatorRules, OffsetCommitStoresOnlyTheTopicsThatTheClientMayRead) {
  grant(kRead, kTopic, "open");
  grant(kRead, kTopic, "missing");
  EXPECT_EQ(commit(alice_, "mine", {"open", "secret"}, 5),
            (Errors{{"open", kGroupAuthorizationFailed}, {"secret", kGroupAuthorizationFailed}}));
  grant(kRead, kGroup, "mine");
  EXPECT_EQ(commit(alice_, "mine", {"secret", "open", "missing", "missing-secret"}, 6),
            (Errors{{"open", kNone},
                    {"secret", kTopicAuthorizationFailed},
                    {"missing", kUnknownTopicOrPartition},
                    {"missing-secret", kTopicAuthorizationFailed}}));
  EXPECT_EQ(committed(admin_, "mine"), (std::map<std::string, Offset>{{"open", 6}, {"secret", 1}}));
}

TEST_F(CoordinatorRules, OffsetCommitOfOnlyRefusedTopicsCreatesNoGroup) {
  grant(kRead, kGroup, "new");
  EXPECT_EQ(commit(alice_, "new", {"secret"}, 5), (Errors{{"secret", kTopicAuthorizationFailed}}));
  EXPECT_EQ(groups(admin_), (Names{"mine", "theirs"}));
}

TEST_F(CoordinatorRules, OffsetFetchOmitsOrRefusesTheTopicsWithoutDescribe) {
  grant(kDescribe, kGroup, "mine");
  grant(kDescribe, kTopic, "open");
  EXPECT_EQ(committed(alice_, "mine"), (std::map<std::string, Offset>{{"open", 1}}));

  const std::vector<OffsetFetchRequest::Topic> secret{{"secret", {0}}};
  const OffsetFetchBatchRequest request{{{"theirs", {}}, {"mine", secret}, {"mine", {}}}};
  const auto response = alice_.call<OffsetFetchBatchResponse>(kOffsetFetchKey, 9, request);
  ASSERT_EQ(response.groups.size(), 2U);
  ASSERT_EQ(response.groups[0].topics.size(), 1U);
  EXPECT_EQ(response.groups[0].topics[0].partitions.at(0).error, kTopicAuthorizationFailed);
  EXPECT_EQ(response.groups[0].topics[0].partitions.at(0).offset, kNoOffset);
  EXPECT_EQ(response.groups[1].group, "theirs");
  EXPECT_EQ(response.groups[1].error, kGroupAuthorizationFailed);
  EXPECT_TRUE(response.groups[1].topics.empty());
}

TEST_F(CoordinatorRules, OffsetFetchVersion1ReportsARefusedGroupInItsPartitions) {
  const OffsetFetchRequest request{"theirs", std::vector<OffsetFetchRequest::Topic>{{"open", {0}}}};
  const auto response = alice_.call<OffsetFetchResponse>(kOffsetFetchKey, 1, request);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).error, kGroupAuthorizationFailed);
}

TEST_F(CoordinatorRules, OffsetDeleteKeepsTheOffsetsOfRefusedTopics) {
  grant(kDelete, kGroup, "mine");
  grant(kRead, kTopic, "open");
  const auto remove = [&](std::vector<ByTopic<std::int32_t>> topics) {
    const OffsetDeleteRequest request{"mine", std::move(topics)};
    return errors_of(alice_.call<OffsetDeleteResponse>(kOffsetDeleteKey, 0, request));
  };
  EXPECT_EQ(remove({{"secret", {0}}}), (Errors{{"secret", kTopicAuthorizationFailed}}));
  EXPECT_EQ(committed(admin_, "mine").size(), 2U);
  EXPECT_EQ(remove({{"secret", {0}}, {"open", {0}}}),
            (Errors{{"open", kNone}, {"secret", kTopicAuthorizationFailed}}));
  EXPECT_EQ(committed(admin_, "mine"), (std::map<std::string, Offset>{{"secret", 1}}));
}

TEST_F(CoordinatorRules, FindCoordinatorDecidesForEachKeyAndItsType) {
  grant(kDescribe, kGroup, "mine");
  const auto find = [&](std::int8_t type) {
    const FindCoordinatorRequest request{{"theirs", "mine"}, type};
    Errors errors;
    for (const auto& found :
         alice_.call<FindCoordinatorResponse>(kFindCoordinatorKey, 4, request).coordinators) {
      errors[found.key] = found.error;
      EXPECT_EQ(found.node >= 0, found.error == kNone);
    }
    return errors;
  };
  EXPECT_EQ(find(0), (Errors{{"mine", kNone}, {"theirs", kGroupAuthorizationFailed}}));
  EXPECT_EQ(find(1).at("mine"), kTransactionalIdAuthorizationFailed);
}

TEST_F(CoordinatorRules, DescribeGroupsReportsTheOperationsOfAllowedGroups) {
  grant(kRead, kGroup, "mine");
  const auto response = alice_.call<DescribeGroupsResponse>(
      kDescribeGroupsKey, 5, DescribeGroupsRequest{{"mine", "theirs"}, true});
  ASSERT_EQ(response.groups.size(), 2U);
  EXPECT_EQ(response.groups[0].operations, kAclRead | kAclDescribe);
  EXPECT_EQ(response.groups[1].error, kGroupAuthorizationFailed);
  EXPECT_EQ(response.groups[1].state, "");
  EXPECT_EQ(response.groups[1].operations, kOperationsOmitted);
}

TEST_F(CoordinatorRules, ListGroupsShowsAllOnlyWithDescribeOnTheCluster) {
  EXPECT_EQ(groups(alice_), Names{});
  grant(kDescribe, kGroup, "mine");
  grant(kAll, kGroup, "theirs", AclPermission::kDeny);
  EXPECT_EQ(groups(alice_), Names{"mine"});
  grant(kDescribe, kCluster);
  EXPECT_EQ(groups(alice_), (Names{"mine", "theirs"}));
}

TEST_F(CoordinatorRules, DeleteGroupsKeepsTheRefusedOnes) {
  grant(kDelete, kGroup, "mine");
  const auto response = alice_.call<DeleteGroupsResponse>(kDeleteGroupsKey, 2,
                                                          DeleteGroupsRequest{{"mine", "theirs"}});
  EXPECT_EQ(response.groups.at(1).error, kGroupAuthorizationFailed);
  EXPECT_EQ(groups(admin_), Names{"theirs"});
}

TEST_F(CoordinatorRules, IdempotentProducerNeedsWriteOnSomeTopicOrIdempotentWrite) {
  EXPECT_EQ(init(alice_, std::nullopt).error, kClusterAuthorizationFailed);
  grant(kWrite, kTopic, "open");
  EXPECT_EQ(init(alice_, std::nullopt).error, kNone);
  grant(kWrite, kTopic, "*", AclPermission::kDeny);
  EXPECT_EQ(init(alice_, std::nullopt).error, kClusterAuthorizationFailed);
  grant(kIdempotentWrite, kCluster);
  EXPECT_EQ(init(alice_, std::nullopt).error, kNone);
  EXPECT_EQ(init(alice_, "billing").error, kTransactionalIdAuthorizationFailed);
}

TEST_F(CoordinatorRules, OneRefusedTopicKeepsAllPartitionsOutOfTheTransaction) {
  grant(kWrite, kId, "billing");
  grant(kWrite, kTopic, "*");
  grant(kWrite, kTopic, "secret", AclPermission::kDeny);
  const ProducerIdentity producer = init(alice_, "billing").producer;
  EXPECT_EQ(add(alice_, producer, {"open", "secret", "missing", "__consumer_offsets"}),
            (Errors{{"open", kOperationNotAttempted},
                    {"secret", kTopicAuthorizationFailed},
                    {"missing", kUnknownTopicOrPartition},
                    {"__consumer_offsets", kTopicAuthorizationFailed}}));
  EXPECT_EQ(transactions(admin_, {"billing"}).at(0).state, "Empty");

  // The versions for brokers skip the checks of topics.
  const AddPartitionsBatchRequest batch{{{"billing", producer, {{"secret", {0}}}}}};
  EXPECT_EQ(alice_.call<AddPartitionsBatchResponse>(kAddPartitionsToTxn, 4, batch).error,
            kClusterAuthorizationFailed);
  EXPECT_EQ(transactions(admin_, {"billing"}).at(0).state, "Empty");
}

TEST_F(CoordinatorRules, OffsetsInATransactionNeedTheIdThenTheGroupThenTheTopic) {
  const ProducerIdentity producer = init(admin_, "billing").producer;
  const auto add_offsets = [&] {
    const AddOffsetsToTxnRequest request{"billing", producer, "mine"};
    return alice_.call<AddOffsetsToTxnResponse>(kAddOffsetsKey, 3, request).error;
  };
  const auto commit_offsets = [&] {
    const TxnOffsetCommitRequest request{"billing",      "mine", producer.id,
                                         producer.epoch, {},     offsets_of({"secret", "open"}, 9)};
    return errors_of(alice_.call<TxnOffsetCommitResponse>(kTxnOffsetCommitKey, 3, request));
  };
  grant(kRead, kTopic, "open");
  EXPECT_EQ(add_offsets(), kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(commit_offsets().at("open"), kTransactionalIdAuthorizationFailed);
  grant(kWrite, kId, "billing");
  EXPECT_EQ(add_offsets(), kGroupAuthorizationFailed);
  EXPECT_EQ(commit_offsets().at("secret"), kGroupAuthorizationFailed);
  grant(kRead, kGroup, "mine");
  EXPECT_EQ(add_offsets(), kNone);
  EXPECT_EQ(commit_offsets(), (Errors{{"open", kNone}, {"secret", kTopicAuthorizationFailed}}));

  // Neither the verification nor the marker needs a permission on __consumer_offsets.
  alice_.call<EndTxnResponse>(kEndTxn, 3, EndTxnRequest{"billing", producer, true});
  sim_.run_for(100);
  EXPECT_EQ(committed(admin_, "mine"), (std::map<std::string, Offset>{{"open", 9}, {"secret", 1}}));
}

TEST_F(CoordinatorRules, TransactionsAreDescribedAndListedWithoutHiddenNames) {
  init(admin_, "payroll");
  add(admin_, init(admin_, "billing").producer, {"open", "secret"});
  grant(kDescribe, kId, "billing");
  grant(kDescribe, kTopic, "open");
  grant(kDescribe, kCluster);  // unlike for groups, it does not help

  const auto described = transactions(alice_, {"billing", "payroll"});
  ASSERT_EQ(described.at(0).topics.size(), 1U);
  EXPECT_EQ(described[0].topics[0].topic, "open");
  EXPECT_EQ(described.at(1).error, kTransactionalIdAuthorizationFailed);
  const auto listed =
      alice_.call<ListTransactionsResponse>(kListTransactions, 1, ListTransactionsRequest{});
  ASSERT_EQ(listed.transactions.size(), 1U);
  EXPECT_EQ(listed.transactions[0].transactional_id, "billing");
}

TEST_F(CoordinatorRules, DescribeProducersNeedsReadOnEachValidTopic) {
  grant(kRead, kTopic, "open");
  grant(kWrite, kTopic, "secret");
  const DescribeProducersRequest request{{{"secret", {0}}, {"open", {0}}, {"not valid", {0}}}};
  EXPECT_EQ(
      errors_of(alice_.call<DescribeProducersResponse>(kDescribeProducers, 0, request).topics),
      (Errors{
          {"open", kNone}, {"secret", kTopicAuthorizationFailed}, {"not valid", kInvalidTopic}}));
}

TEST_F(CoordinatorRules, OperatorWithAlterOnTheClusterMayWriteMarkers) {
  const auto write_marker = [&] {
    const WriteTxnMarkersRequest request{{{{7, 0}, false, {{"open", {0}}}}}};
    const auto response = alice_.call<WriteTxnMarkersResponse>(kWriteTxnMarkers, 1, request);
    return errors_of(response.markers.at(0).topics).at("open");
  };
  grant(kAll, kTopic, "open");
  EXPECT_EQ(write_marker(), kClusterAuthorizationFailed);
  grant(kAlter, kCluster);
  EXPECT_EQ(write_marker(), kNone);
}

TEST(ConsumerPatterns, MatchOnlyTheTopicsThatTheClientMayDescribeNow) {
  samples::AuthorizedNode node(samples::NodeKind::kSingle);
  node.create_topic("a");
  node.create_topic("b");
  node.set_acl("User:eve", {AclOperation::kRead, ResourceType::kGroup, samples::kConsumerGroup});
  ConsumerHeartbeatRequest request = samples::consumer_join("m");
  request.topics.reset();
  request.pattern = ".*";
  const auto assigned = [&] {
    return node.call<ConsumerHeartbeatResponse>("User:eve", 68, 1, request).assignment.value();
  };
  EXPECT_TRUE(assigned().empty());
  node.set_acl("User:eve", {AclOperation::kDescribe, ResourceType::kTopic, "b"});
  ASSERT_EQ(assigned().size(), 1U);
  EXPECT_EQ(assigned().front().id, node.id_of("b"));
}

}  // namespace
}  // namespace oncelog::tools::broker
