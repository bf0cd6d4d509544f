// The choice between full and data-only mode, and the creation of the internal topics.
#include "tools/broker/coordination/mode.h"

#include "tests/tools/broker/coordination/coordinated_cluster.h"
#include "tools/broker/protocol/messages/share.h"

namespace oncelog::tools::broker::simulation {
namespace {

bool mentions(const std::string& text, std::string_view part) {
  return text.contains(part);
}

FindCoordinatorResponse::Coordinator find_at(SimCluster& cluster, std::int8_t key_type) {
  return cluster
      .call<FindCoordinatorResponse>({1, api::kFindCoordinator, 4},
                                     FindCoordinatorRequest{{"key"}, key_type})
      .value()
      .coordinators.at(0);
}

TEST(CoordinationModes, FollowTheGroupFeaturesAndTheSetting) {
  std::string logged;
  const CapturedEventLog captured([&](const std::string& line) { logged += line; });
  ClusterMetadata image;
  image.features = {{"metadata.version", 27}, {"group.version", 1}};
  EXPECT_EQ(choose_mode(image, {}), CoordinationMode::kFull);
  EXPECT_TRUE(missing_java_topics(image, {}).empty());
  EXPECT_EQ(choose_mode(image, {.coordinates_groups = false}), CoordinationMode::kDataOnly);
  EXPECT_EQ(missing_java_topics(image, {.coordinates_groups = false}).size(), 2U);

  image.features["streams.version"] = 1;
  EXPECT_EQ(choose_mode(image, {}), CoordinationMode::kDataOnly);
  EXPECT_TRUE(mentions(logged, "downgrade --feature streams.version=0")) << logged;
  EXPECT_TRUE(mentions(logged, "share consumers get an error")) << logged;
  EXPECT_EQ(missing_java_topics(image, {}), std::vector{KeyType::kGroup});
}

TEST(CoordinationModes, AllowShareGroupsOnlyOnceTheirTopicHasBeenPlaced) {
  ClusterMetadata image;
  image.features = {{"metadata.version", 33}, {"share.version", 2}};
  const auto is_supported = [&](CoordinationMode mode) {
    return check_features(image, features_of(mode, image), {}).ok();
  };
  EXPECT_FALSE(is_supported(CoordinationMode::kDataOnly));
  image.topics[std::string(kShareStateTopic)] = {};
  EXPECT_TRUE(is_supported(CoordinationMode::kDataOnly));
  EXPECT_FALSE(is_supported(CoordinationMode::kFull));
  EXPECT_FALSE(may_replicate(CoordinationMode::kDataOnly, kShareStateTopic));
  EXPECT_TRUE(may_replicate(CoordinationMode::kDataOnly, kTransactionsTopic));
}

using ShareGroups = CoordinatedCluster;

TEST_F(ShareGroups, AreRefusedByThePartitionsLeaderInEveryRequest) {
  ShareFetchRequest request{
      {"queue", 0, 100, {{cluster().controller().state().topics.at("orders").id, {0}}}}};
  const auto fetch_at = [&](NodeId node) {
    return call<ShareFetchResponse>({node, 78, 2}, request);
  };
  EXPECT_EQ(fetch_at(3).error, KafkaError::kNone);
  EXPECT_EQ(fetch_at(3).topics.at(0).partitions.at(0).error, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(fetch_at(1).topics.at(0).partitions.at(0).error, KafkaError::kNotLeaderOrFollower);
  request.session_epoch = 1;
  EXPECT_EQ(fetch_at(3).error, KafkaError::kShareSessionNotFound);
}

TEST_F(ShareGroups, HaveTheirCoordinatorFoundButNotCreated) {
  const auto find = [&](const std::string& key) {
    return call<FindCoordinatorResponse>({1, api::kFindCoordinator, 6},
                                         FindCoordinatorRequest{{key}, 2})
        .coordinators.at(0);
  };
  const std::string key = "a:b:AAAAAAAAAAAAAAAAAAAAAQ:0";
  EXPECT_EQ(find(key).error, KafkaError::kCoordinatorNotAvailable);
  settle();
  ASSERT_TRUE(cluster().controller().create_topic(std::string(kShareStateTopic), {{3, 1}}));
  settle();
  EXPECT_EQ(find(key).node, 3);
  EXPECT_EQ(find("a:b:0").error, KafkaError::kInvalidRequest);
}

TEST(InternalTopics, AreCreatedWhenAClientLooksForTheirCoordinator) {
  SimCluster cluster;
  ASSERT_TRUE(cluster.await_stable());
  for (const int key_type : {0, 1}) {
    const auto type = static_cast<std::int8_t>(key_type);
    const TopicPartition& name = key_type == 0 ? kOffsetsLog : kStateLog;
    ASSERT_EQ(cluster.controller().find(name), nullptr);
    EXPECT_EQ(find_at(cluster, type).error, KafkaError::kCoordinatorNotAvailable);
    cluster.run_for(200);
    ASSERT_NE(cluster.controller().find(name), nullptr);
    EXPECT_EQ(cluster.controller().at(name).replicas.size(), 3U);
    EXPECT_EQ(cluster.controller().state().topics.at(name.topic).config.at("cleanup.policy"),
              "compact");
    EXPECT_EQ(find_at(cluster, type).node, cluster.controller().leader_of(name));
  }
}

TEST(InternalTopics, NameTheSettingWhenThereAreTooFewBrokers) {
  SimClusterOptions options;
  options.brokers = 1;
  options.adjust = [](BrokerOptions& broker) {
    if (broker.cluster) broker.cluster->offsets_replication_factor = 3;
  };
  SimCluster cluster(options);
  ASSERT_TRUE(cluster.await_stable());
  find_at(cluster, 0);
  cluster.run_for(200);

  const FindCoordinatorResponse::Coordinator refused = find_at(cluster, 0);
  EXPECT_EQ(refused.error, KafkaError::kCoordinatorNotAvailable);
  EXPECT_TRUE(mentions(refused.message.value_or(""), "offsets.topic.replication.factor"));
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
