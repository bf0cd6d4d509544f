// The rules for records, metadata, topics and configurations on a single node: requests that are
// allowed in part, the order of errors, and what a refusal reveals.
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/authorization/authorized_node.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/security/denial_log.h"

namespace oncelog::tools::broker::samples {
namespace {

using Errors = std::map<std::string, KafkaError>;
using Names = std::vector<std::string>;

constexpr const char* kAlice = "User:alice";
constexpr KafkaError kOk = KafkaError::kNone;
constexpr KafkaError kDenied = KafkaError::kTopicAuthorizationFailed;
constexpr KafkaError kUnknown = KafkaError::kUnknownTopicOrPartition;
constexpr KafkaError kInvalid = KafkaError::kInvalidRequest;

template <class Element>
Errors errors_by_name(const std::vector<Element>& elements) {
  Errors errors;
  for (const Element& element : elements)
    EXPECT_TRUE(errors.emplace(element.name, element.error).second) << element.name;
  return errors;
}

template <class Response>
Errors first_partition_errors(const Response& response) {
  Errors errors;
  for (const auto& topic : response.topics)
    errors[topic.topic] = topic.partitions.at(0).error;
  return errors;
}

/// "mine" and "secret" exist; "absent" and "new" do not.
class TopicRules : public ::testing::Test {
 protected:
  explicit TopicRules(const std::function<void(BrokerOptions&)>& adjust = {})
      : node_(NodeKind::kSingle, adjust) {
    node_.create_topic("mine");
    node_.create_topic("secret");
  }

  void allow(AclOperation operation, const std::string& topic) {
    node_.set_acl(kAlice, {operation, ResourceType::kTopic, topic});
  }
  void deny(AclOperation operation, const std::string& topic) {
    node_.set_acl(kAlice, {operation, ResourceType::kTopic, topic}, AclPermission::kDeny);
  }
  void allow_on_cluster(AclOperation operation) {
    node_.set_acl(kAlice, {operation, ResourceType::kCluster, kClusterResource});
  }
  bool exists(const std::string& topic) { return node_.broker().topics().find(topic) != nullptr; }
  Offset end_of(const std::string& topic) {
    return node_.broker().topics().find(topic, 0)->log->offsets().log_end;
  }
  ProduceRequest produce_to_all(const Names& topics, const RecordBatchOptions& how = {}) {
    batch_ = batch_of({"v"}, how);
    ProduceRequest request;
    for (const std::string& topic : topics)
      request.topics.push_back(produce_to(topic, 0, batch_).topics[0]);
    return request;
  }
  Errors produce(const ProduceRequest& request) {
    return first_partition_errors(node_.call<ProduceResponse>(kAlice, kProduce, 9, request));
  }
  MetadataResponse metadata(const MetadataRequest& request, std::int16_t version = 12) {
    return node_.call<MetadataResponse>(kAlice, kMetadata, version, request);
  }
  std::vector<DeleteTopicsResponse::Topic> remove(std::vector<TopicReference> targets) {
    return node_
        .call<DeleteTopicsResponse>(kAlice, kDeleteTopics, 6,
                                    DeleteTopicsRequest{{}, 0, std::move(targets)})
        .topics;
  }

  AuthorizedNode node_;
  Buffer batch_;
};

TEST_F(TopicRules, ProduceAppendsOnlyToAllowedTopics) {
  allow(AclOperation::kWrite, "mine");
  allow(AclOperation::kWrite, "new");
  EXPECT_EQ(produce(produce_to_all({"secret", "mine", "absent", "new"})),
            (Errors{{"secret", kDenied}, {"mine", kOk}, {"absent", kDenied}, {"new", kUnknown}}));
  EXPECT_EQ(end_of("mine"), 1);
  EXPECT_EQ(end_of("secret"), 0);
}

TEST_F(TopicRules, ProduceWithoutAcksClosesTheConnectionAfterTheAllowedAppends) {
  allow(AclOperation::kWrite, "mine");
  ProduceRequest request = produce_to_all({"secret", "mine"});
  request.acks = 0;
  EXPECT_EQ(node_.exchange(kAlice, AuthorizedNode::frame_of({kProduce, 9, 1, ""}, request)),
            std::nullopt);
  EXPECT_EQ(end_of("mine"), 1);
  EXPECT_EQ(end_of("secret"), 0);
}

TEST_F(TopicRules, ATransactionalBatchNeedsAnAllowedTransactionalId) {
  allow(AclOperation::kWrite, "mine");
  const KafkaError refusal = KafkaError::kTransactionalIdAuthorizationFailed;
  ProduceRequest request = produce_to_all(
      {"mine", "secret"}, {.producer = {0, 0}, .base_sequence = 0, .transactional = true});
  EXPECT_EQ(produce(request), (Errors{{"mine", refusal}, {"secret", refusal}}));
  request = produce_to_all({"mine"});
  request.transactional_id = "unused";
  EXPECT_EQ(produce(request), (Errors{{"mine", kOk}}));
}

TEST_F(TopicRules, FetchByIdReadsOnlyAllowedTopics) {
  node_.call<ProduceResponse>(kSuperUser, kProduce, 9, produce_to_all({"mine", "secret"}));
  allow(AclOperation::kRead, "mine");
  FetchPartitionsRequest request = fetch_from("", 0);
  request.topics.resize(3, request.topics[0]);
  request.topics[0].id = node_.id_of("secret");
  request.topics[1].id = node_.id_of("mine");
  request.topics[2].id = {7};
  const auto response = node_.call<FetchPartitionsResponse>(kAlice, kFetch, 17, request);
  ASSERT_EQ(response.topics.size(), 3U);
  EXPECT_EQ(values_of(response.topics[0].partitions.at(0)), Names{"v"});
  EXPECT_EQ(response.topics[1].partitions.at(0).error, KafkaError::kUnknownTopicId);
  EXPECT_EQ(response.topics[2].id, node_.id_of("secret"));
  const FetchPartitionsResponse::Partition& denied = response.topics[2].partitions.at(0);
  EXPECT_EQ(denied.error, kDenied);
  EXPECT_EQ(denied.high_watermark, kNoOffset);
  EXPECT_EQ(denied.records.size(), 0U);
}

TEST_F(TopicRules, ReadDoesNotAllowAReplicaFetch) {
  allow(AclOperation::kRead, "mine");
  FetchPartitionsRequest request = fetch_from("mine", 0);
  request.replica = 0;
  EXPECT_EQ(
      first_partition_errors(node_.call<FetchPartitionsResponse>(kAlice, kFetch, 12, request)),
      (Errors{{"mine", kDenied}}));
}

TEST_F(TopicRules, MetadataHidesTopicsAndTheirExistence) {
  allow(AclOperation::kRead, "mine");
  EXPECT_EQ(errors_by_name(metadata({}).topics), (Errors{{"mine", kOk}}));
  const MetadataResponse named = metadata({Names{"secret", "absent", "secret"}});
  EXPECT_EQ(errors_by_name(named.topics), (Errors{{"secret", kDenied}, {"absent", kDenied}}));
  EXPECT_EQ(named.topics.at(0).id, TopicId{});
  EXPECT_EQ(errors_by_name(metadata({Names{"secret"}}, 0).topics), (Errors{{"secret", kDenied}}));
  const MetadataResponse by_id = metadata({Names{}, false, false, false, {node_.id_of("secret")}});
  EXPECT_EQ(errors_by_name(by_id.topics), (Errors{{"", kDenied}}));
  EXPECT_EQ(by_id.topics.at(0).id, node_.id_of("secret"));
}

TEST_F(TopicRules, AutoCreationNeedsDescribeAndCreate) {
  const MetadataRequest request{Names{"new"}};
  allow(AclOperation::kCreate, "absent");
  EXPECT_EQ(errors_by_name(metadata({Names{"absent"}}).topics), (Errors{{"absent", kDenied}}));
  allow(AclOperation::kDescribe, "new");
  EXPECT_EQ(errors_by_name(metadata(request).topics), (Errors{{"new", kDenied}}));
  EXPECT_EQ(errors_by_name(metadata({Names{"new"}, false}).topics), (Errors{{"new", kUnknown}}));
  EXPECT_FALSE(exists("new") || exists("absent"));
  allow_on_cluster(AclOperation::kCreate);
  EXPECT_EQ(errors_by_name(metadata(request).topics), (Errors{{"new", kOk}}));
}

TEST_F(TopicRules, AuthorizedOperationsAreThoseOfThePrincipal) {
  allow(AclOperation::kWrite, "mine");
  allow_on_cluster(AclOperation::kCreate);
  const MetadataRequest request{Names{"mine", "secret"}, false, true, true};
  const auto cluster_operations = [&] {
    return node_.call<DescribeClusterResponse>(kAlice, 60, 1, DescribeClusterRequest{true})
        .operations;
  };
  const MetadataResponse response = metadata(request, 10);
  EXPECT_EQ(response.topics.at(0).operations, kAclWrite | kAclDescribe);
  EXPECT_EQ(response.topics.at(1).operations, kOperationsOmitted);
  EXPECT_EQ(response.operations, 0);
  EXPECT_EQ(cluster_operations(), 0);
  allow_on_cluster(AclOperation::kDescribe);
  EXPECT_EQ(metadata(request, 10).operations, kAclCreate | kAclDescribe);
  EXPECT_EQ(cluster_operations(), kAclCreate | kAclDescribe);
}

TEST_F(TopicRules, CreateTopicsReturnsConfigsOnlyWithDescribeConfigs) {
  allow(AclOperation::kCreate, "new");
  allow(AclOperation::kAll, "shown");
  CreateTopicsRequest request;
  for (const char* const name : {"new", "shown", "secret", "twice", "twice", "__cluster_metadata"})
    request.topics.push_back({name, 1, 1, {}, {}});
  const auto topics = node_.call<CreateTopicsResponse>(kAlice, kCreateTopics, 7, request).topics;
  ASSERT_EQ(errors_by_name(topics), (Errors{{"new", kOk},
                                            {"shown", kOk},
                                            {"secret", kDenied},
                                            {"twice", kInvalid},
                                            {"__cluster_metadata", kInvalid}}));
  EXPECT_EQ(topics[0].config_error, kDenied);
  EXPECT_TRUE(topics[0].configs.empty());
  EXPECT_EQ(topics[0].partitions, -1);
  EXPECT_EQ(topics[1].config_error, kOk);
  EXPECT_FALSE(topics[1].configs.empty());
}

TEST_F(TopicRules, DeleteTopicsRevealsATopicOnlyWithDescribe) {
  const TopicId id = node_.id_of("secret");
  EXPECT_EQ(errors_by_name(remove({{"secret"}, {"absent"}, {std::nullopt, id}})),
            (Errors{{"secret", kDenied}, {"absent", kDenied}, {"", kDenied}}));
  EXPECT_EQ(remove({{"secret"}}).at(0).id, TopicId{});
  EXPECT_EQ(errors_by_name(remove({{"secret"}, {"secret"}})), (Errors{{"secret", kInvalid}}));
  allow(AclOperation::kDescribe, "*");
  EXPECT_EQ(errors_by_name(remove({{"absent"}, {std::nullopt, id}})),
            (Errors{{"absent", kUnknown}, {"secret", kDenied}}));
  EXPECT_TRUE(exists("secret"));
}

TEST_F(TopicRules, DeleteTopicsByNameAlsoNeedsDescribe) {
  allow(AclOperation::kDelete, "mine");
  deny(AclOperation::kDescribe, "mine");
  EXPECT_EQ(remove({{"mine"}}).at(0).error, kDenied);
  EXPECT_EQ(remove({{std::nullopt, node_.id_of("mine")}}).at(0).error, kOk);
}

class TopicRulesWithoutDeletion : public TopicRules {
 protected:
  TopicRulesWithoutDeletion()
      : TopicRules([](BrokerOptions& options) { options.delete_topics = false; }) {}
};

TEST_F(TopicRulesWithoutDeletion, TheResponseOnlyRepeatsTheRequest) {
  const auto topics = remove({{"secret"}, {std::nullopt, node_.id_of("mine")}});
  const KafkaError disabled = KafkaError::kTopicDeletionDisabled;
  EXPECT_EQ(errors_by_name(topics), (Errors{{"secret", disabled}, {"", disabled}}));
  EXPECT_EQ(topics.at(0).id, TopicId{});
}

TEST_F(TopicRules, ConfigErrorsDependOnTheResourceType) {
  allow(AclOperation::kAlterConfigs, "mine");
  const std::vector<ChangeConfigsRequest::Change> change{{"retention.ms", 0, "5000"}};
  const ChangeConfigsRequest request{{{2, "mine", change},
                                      {2, "absent", change},
                                      {2, "secret", {{"retention.ms", 0, std::nullopt}}},
                                      {4, "1", change},
                                      {32, "group", change},
                                      {64, "other", change}}};
  Errors expected{{"mine", kOk},
                  {"absent", kDenied},
                  {"secret", kInvalid},
                  {"1", KafkaError::kClusterAuthorizationFailed},
                  {"group", KafkaError::kGroupAuthorizationFailed},
                  {"other", kInvalid}};
  EXPECT_EQ(
      errors_by_name(
          node_.call<AlterConfigsResponse>(kAlice, kIncrementalAlterConfigs, 1, request).results),
      expected);
  DescribeConfigsRequest description;
  for (const ChangeConfigsRequest::Resource& resource : request.resources)
    description.resources.push_back({resource.type, resource.name, {}});
  expected["secret"] = kDenied;
  EXPECT_EQ(
      errors_by_name(
          node_.call<DescribeConfigsResponse>(kAlice, kDescribeConfigs, 4, description).results),
      expected);
}

TEST_F(TopicRules, DenialsAreCountedAndLoggedWithinLimits) {
  metadata({});
  EXPECT_EQ(node_.broker().denials().count(), 0);
  Names names{"line\nbreak"};
  for (int i = 0; i < 99; ++i)
    names.push_back(std::to_string(i));
  metadata({names});
  node_.call<MetadataResponse>("User:bob", kMetadata, 12, MetadataRequest{Names{"mine"}});
  EXPECT_EQ(node_.broker().denials().count(), 101);
  const Names lines = node_.log_lines("event=access_denied about=10.0.0.1");
  ASSERT_EQ(lines.size(), DenialLog::kLinesPerPrincipal + 1);
  EXPECT_EQ(lines.front().find("line\nbreak"), std::string::npos);
  EXPECT_NE(lines.back().find("User:bob is denied Describe on Topic 'mine'; 95 earlier denials"),
            std::string::npos)
      << lines.back();
}

}  // namespace
}  // namespace oncelog::tools::broker::samples
