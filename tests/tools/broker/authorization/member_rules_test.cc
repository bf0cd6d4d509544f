// The rules that apply only to a member of a cluster: followers, paging and dynamic settings.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/authorization/authorized_node.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/torture/cluster/controller/record_encoder.h"

namespace oncelog::tools::broker::samples {
namespace {

constexpr const char* kPeer = "User:peer";

Need cluster_action() {
  return {AclOperation::kClusterAction, ResourceType::kCluster, kClusterResource};
}

TEST(MemberRules, AFetchSessionServesOnlyPrincipalsThatHaveClusterActionNow) {
  AuthorizedNode node(NodeKind::kMember);
  const Ids ids = node.prepare_samples();
  node.set_acl(kPeer, cluster_action());
  node.set_acl("User:reader", {AclOperation::kRead, ResourceType::kTopic, kTopic});
  FetchPartitionsRequest request = fetch_from("", 0);
  request.topics[0].id = ids.topic;
  request.replica = 2;
  request.replica_epoch = ids.follower_epoch;
  request.session_epoch = 0;
  const auto fetch_as = [&](const std::string& principal) {
    return node.call<FetchPartitionsResponse>(principal, kFetch, 17, request);
  };
  node.keep_connection(kPeer);
  request.session = fetch_as(kPeer).session;
  ASSERT_NE(request.session, 0);
  EXPECT_EQ(fetch_as("User:reader").session, 0);  // a full request would close the session
  request.topics.clear();
  request.session_epoch = 1;
  EXPECT_EQ(fetch_as("User:reader").error, KafkaError::kFetchSessionIdNotFound);
  request.replica = -1;
  EXPECT_EQ(fetch_as("User:reader").error, KafkaError::kFetchSessionIdNotFound);
  request.replica = 2;
  EXPECT_FALSE(values_of(fetch_as(kPeer).topics.at(0).partitions.at(0)).empty());

  node.set_acl(kPeer, cluster_action(), AclPermission::kDeny);
  request.session_epoch = 2;
  const FetchPartitionsResponse revoked = fetch_as(kPeer);
  EXPECT_EQ(revoked.error, KafkaError::kFetchSessionIdNotFound);
  EXPECT_TRUE(revoked.topics.empty());
}

TEST(MemberRules, ARefusedFollowerLogsWhatToGrantAndThenCatchesUp) {
  AuthorizedNode node(NodeKind::kMember, [](BrokerOptions& options) {
    options.security.authorizer.super_users = {kSuperUser};
  });
  node.cluster().controller().create_topic(kTopic, {{1, 2}});
  node.run_for(200);
  Buffer batch = batch_of({"v"});
  ProduceRequest request = produce_to(kTopic, 0, batch);
  request.acks = 1;
  node.call<ProduceResponse>(kSuperUser, kProduce, 9, request);
  node.run_for(2000);
  const auto copied = [&] { return node.cluster().log(2, {kTopic, 0})->offsets().log_end; };
  EXPECT_EQ(copied(), 0);
  EXPECT_EQ(node.log_lines("grant this broker's principal ClusterAction on the cluster").size(),
            1U);
  EXPECT_EQ(node.log_lines("User:ANONYMOUS is denied ClusterAction on Cluster").size(), 1U);
  node.set_acl(kAnonymous, cluster_action());
  EXPECT_TRUE(node.cluster().await_stable());
  EXPECT_EQ(copied(), 1);
}

TEST(MemberRules, PagesAndCursorsSkipHiddenTopics) {
  AuthorizedNode node(NodeKind::kMember);
  for (const char* const name : {"a-hidden", "b", "c-hidden", "d", "e-hidden"})
    node.create_topic(name, 2);
  for (const char* const name : {"b", "d"})
    node.set_acl("User:alice", {AclOperation::kRead, ResourceType::kTopic, name});
  const auto page = [&](const DescribeTopicPartitionsRequest& request) {
    return node.call<DescribeTopicPartitionsResponse>("User:alice", 75, 0, request);
  };
  const DescribeTopicPartitionsResponse first = page({{}, 2});
  ASSERT_EQ(first.topics.size(), 1U);
  EXPECT_EQ(first.topics[0].name, "b");
  EXPECT_EQ(first.topics[0].operations, kAclRead | kAclDescribe);
  EXPECT_EQ(first.next.value_or(PartitionCursor()).topic, "d");
  const DescribeTopicPartitionsResponse second = page({{}, 2, first.next});
  ASSERT_EQ(second.topics.size(), 1U);
  EXPECT_EQ(second.topics[0].name, "d");
  EXPECT_FALSE(second.next);
  EXPECT_TRUE(page({{}, 2, PartitionCursor{"e", 0}}).topics.empty());
  const DescribeTopicPartitionsResponse named = page({{"c-hidden", "absent"}});
  ASSERT_EQ(named.topics.size(), 2U);
  for (const DescribeTopicPartitionsResponse::Topic& topic : named.topics) {
    EXPECT_EQ(topic.error, KafkaError::kTopicAuthorizationFailed);
    EXPECT_EQ(topic.id, TopicId{});
  }
}

TEST(MemberRules, AutoCreationNeedsCreate) {
  AuthorizedNode node(NodeKind::kMember);
  const auto ask = [&] {
    const MetadataRequest request{std::vector<std::string>{"new"}};
    const auto response = node.call<MetadataResponse>("User:alice", kMetadata, 12, request);
    node.run_for(500);
    return response.topics.at(0).error;
  };
  node.set_acl("User:alice", {AclOperation::kDescribe, ResourceType::kTopic, "new"});
  EXPECT_EQ(ask(), KafkaError::kTopicAuthorizationFailed);
  EXPECT_EQ(node.cluster().controller().find({"new", 0}), nullptr);
  node.set_acl("User:alice", {AclOperation::kCreate, ResourceType::kTopic, "new"});
  EXPECT_EQ(ask(), KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(ask(), KafkaError::kNone);
}

TEST(MemberRules, DescribeConfigsHidesDynamicSecretsEvenFromSuperUsers) {
  AuthorizedNode node(NodeKind::kMember);
  const std::vector<std::string> secrets{"ssl.keystore.password",
                                         "ssl.key.password",
                                         "listener.name.inside.ssl.keystore.key",
                                         "ssl.keystore.certificate.chain",
                                         "ssl.truststore.certificates",
                                         "listener.name.inside.plain.sasl.jaas.config",
                                         "custom.reporter.token"};
  const auto set_broker_config = [&](const std::string& name, const std::string& value) {
    for (const char* const owner : {"", "1"}) {
      node.cluster().controller().append_record(
          simulation::config_record(simulation::ConfigOwner::kBroker, owner, name, value));
    }
  };
  for (const std::string& name : secrets)
    set_broker_config(name, "hunter2");
  set_broker_config("log.retention.ms", "7654321");
  ASSERT_TRUE(node.cluster().await_stable());
  const DescribeConfigsRequest request{{{4, "1", {}}, {4, "", {}}}, true};
  const Bytes response =
      node.exchange(kSuperUser, AuthorizedNode::frame_of({kDescribeConfigs, 4, 1, ""}, request))
          .value_or(Bytes());
  const std::string bytes(reinterpret_cast<const char*>(response.data()), response.size());
  for (const std::string& name : secrets)
    EXPECT_NE(bytes.find(name), std::string::npos) << name;
  EXPECT_NE(bytes.find("7654321"), std::string::npos);
  EXPECT_EQ(bytes.find("hunter2"), std::string::npos);
}

}  // namespace
}  // namespace oncelog::tools::broker::samples
