// The choice between full and data-only mode, and the creation of the internal topics.
#include "tools/broker/coordination/mode.h"

#include "tests/tools/broker/coordination/coordinated_cluster.h"

namespace oncelog::tools::broker::simulation {
namespace {

bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

FindCoordinatorResponse::Coordinator find_at(SimCluster& cluster, std::int8_t key_type) {
  return cluster
      .call<FindCoordinatorResponse>({1, api::kFindCoordinator, 4},
                                     FindCoordinatorRequest{{"key"}, key_type})
      .value()
      .coordinators.at(0);
}

TEST(CoordinationModes, FollowTheGroupFeatures) {
  std::string logged;
  const CapturedEventLog captured([&](const std::string& line) { logged = line; });
  ClusterMetadata image;
  image.features = {{"transaction.version", 2}};
  EXPECT_EQ(choose_mode(image).value(), CoordinationMode::kFull);
  EXPECT_TRUE(mentions(logged, "full mode")) << logged;

  image.features["streams.version"] = 1;
  image.topics[kOffsetsLog.topic] = {};
  const Result<CoordinationMode> refused = choose_mode(image);
  ASSERT_FALSE(refused.ok());
  EXPECT_TRUE(mentions(refused.error().message, "__transaction_state must exist"));
  EXPECT_TRUE(mentions(refused.error().message, "downgrade --feature streams.version=0"));

  image.topics[kStateLog.topic] = {};
  EXPECT_EQ(choose_mode(image).value(), CoordinationMode::kDataOnly);
  EXPECT_TRUE(mentions(logged, "data-only mode")) << logged;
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
