// Whole members in the simulated cluster: their start, stop and refusals, and the requests that
// they answer from the metadata.
#include "tools/broker/cluster/member.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::int16_t kDescribeConfigsKey = 32;
constexpr std::int16_t kDescribeClusterKey = 60;
constexpr std::int16_t kDescribeTopicPartitionsKey = 75;

class Member : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.await_stable());
    create("t", {{1, 2, 3}});
  }

  void create(const std::string& name, const std::vector<NodeIds>& assignments) {
    ASSERT_TRUE(cluster_.controller().create_topic(name, assignments));
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  }
  void stop(NodeId node) {
    cluster_.machine(node).stop();
    ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.machine(node).is_running(); }));
  }
  template <class Response, class Request>
  Response call(std::int16_t key, std::int16_t version, Request request) {
    const std::optional<Response> response =
        cluster_.call<Response>({1, key, version}, std::move(request));
    EXPECT_TRUE(response);
    return response.value_or(Response());
  }
  MetadataResponse metadata_of(const std::string& topic) {
    return call<MetadataResponse>(api::kMetadata, 12, MetadataRequest{std::vector{topic}});
  }
  /// Waits for the first broker to exit by itself.
  std::string await_failure() {
    cluster_.run_until([&] { return !cluster_.problems().empty(); }, 5'000);
    return cluster_.problems().empty() ? "no failure" : cluster_.problems().front().what;
  }

  SimCluster cluster_{{.adjust = [](BrokerOptions& options) {
    if (!options.cluster) return;
    options.cluster->listeners.push_back({"OUTSIDE", {"outside", 100 + options.node_id}});
    options.cluster->replication_factor = 2;
  }}};
};

TEST_F(Member, HandsOverItsLeadershipAndKeepsItsEpochInAControlledShutdown) {
  const std::int64_t epoch = cluster_.machine(1).broker()->cluster()->broker_epoch();
  stop(1);
  EXPECT_EQ(cluster_.controller().leader_of({"t", 0}), 2);
  cluster_.machine(1).start();
  EXPECT_EQ(cluster_.machine(1).broker()->store().identity().previous_broker_epoch, epoch);
  EXPECT_TRUE(cluster_.await_stable());
  EXPECT_TRUE(cluster_.problems().empty());
}

TEST_F(Member, StopsBeforeItHasJoined) {
  cluster_.machine(1).crash(Crash::kKill);
  cluster_.machine(1).start();
  stop(1);
  cluster_.machine(1).start();
  EXPECT_EQ(cluster_.machine(1).broker()->store().identity().previous_broker_epoch, -1);
  EXPECT_TRUE(cluster_.await_stable());
}

TEST_F(Member, AnswersNothingBeforeItIsUnfenced) {
  cluster_.machine(1).crash(Crash::kKill);
  cluster_.machine(1).start();
  EXPECT_FALSE(cluster_.call<MetadataResponse>({1, api::kMetadata, 12}, MetadataRequest{}));
}

TEST_F(Member, DeletesATopicThatWasDeletedWhileItWasDown) {
  stop(1);
  cluster_.controller().delete_topic("t");
  cluster_.machine(1).start();
  ASSERT_TRUE(cluster_.await_stable());
  EXPECT_TRUE(cluster_.machine(1).broker()->store().logs().empty());
}

TEST_F(Member, LeavesNoStrayOfATopicThatWasRecreatedWhileItWasDown) {
  stop(1);
  cluster_.controller().delete_topic("t");
  ASSERT_TRUE(cluster_.controller().create_topic("t", {{2, 3, 1}}));
  cluster_.machine(1).start();
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  EXPECT_NE(cluster_.log(1, {"t", 0}), nullptr);
  const auto entries = cluster_.machine(1).broker()->options().io->files().list("/data");
  ASSERT_OK(entries);
  for (const DirEntry& entry : *entries)
    EXPECT_FALSE(entry.name.ends_with("-stray")) << entry.name;
}

TEST_F(Member, MarksItsDirectory) {
  EXPECT_TRUE(is_member_directory(cluster_.machine(1).broker()->options().io->files(), "/data"));
}

TEST_F(Member, ReportsHowLongTheControllerHasBeenSilent) {
  const ClusterMember& member = *cluster_.machine(1).broker()->cluster();
  cluster_.run_for(5'000);
  EXPECT_LT(member.controller_contact_age_ms(), 1'000);
  cluster_.quorum().fail_over(60'000);
  cluster_.run_for(5'000);
  EXPECT_GE(member.controller_contact_age_ms(), 4'900);
}

TEST_F(Member, StopsServingWhenAnAclAppears) {
  // An AccessControlEntryRecord: its id, and a topic "t" that the user "u" may read from any host.
  const std::string record =
      std::string("\1\22\0", 3) + "0123456789abcdef" + "\2\2t\3\7User:u\2*\3\3" + '\0';
  cluster_.controller().append_record(record);
  EXPECT_NE(await_failure().find("authorizer.class.name="), std::string::npos) << await_failure();
}

TEST_F(Member, RefusesAnUnsupportedFeatureBeforeItRegisters) {
  stop(1);
  stop(2);
  stop(3);
  const std::int64_t epoch = cluster_.controller().state().brokers.at(1).epoch;
  cluster_.controller().set_feature("share.version", 3);
  cluster_.machine(1).start();
  EXPECT_NE(await_failure().find("share.version"), std::string::npos) << await_failure();
  EXPECT_EQ(cluster_.controller().state().brokers.at(1).epoch, epoch);
}

TEST_F(Member, RefusesADirectoryOfAnotherCluster) {
  stop(1);
  cluster_.machine(1).options().cluster.value().cluster_id = "b25jZWxvZy10ZXN0LWlkMQ";
  cluster_.machine(1).start();
  EXPECT_NE(await_failure().find("meta.properties"), std::string::npos) << await_failure();
  EXPECT_NE(await_failure().find("empty it"), std::string::npos) << await_failure();
}

TEST_F(Member, ReportsAStoppedBrokerAsFencedAndItsReplicasAsOffline) {
  create("alone", {{3}});
  stop(3);
  cluster_.run_for(100);
  const MetadataResponse response = metadata_of("alone");
  EXPECT_EQ(response.brokers.size(), 2U);
  const MetadataResponse::Partition& partition = response.topics.at(0).partitions.at(0);
  EXPECT_EQ(partition.error, KafkaError::kLeaderNotAvailable);
  EXPECT_EQ(partition.offline, NodeIds{3});
  const auto described = call<DescribeClusterResponse>(
      kDescribeClusterKey, 2, DescribeClusterRequest{.include_fenced = true});
  ASSERT_EQ(described.brokers.size(), 3U);
  EXPECT_TRUE(described.brokers.back().is_fenced);
}

TEST_F(Member, GivesTheAddressesOfTheListenerThatWasAsked) {
  RequestContext context;
  context.version = 12;
  context.listener = "OUTSIDE";
  std::vector<std::int32_t> ports;
  broker::metadata(*cluster_.machine(1).broker(), context, {},
                   [&](const MetadataResponse& response) {
                     for (const BrokerNode& node : response.brokers)
                       ports.push_back(node.port);
                   });
  EXPECT_EQ(ports, (std::vector{101, 102, 103}));
}

TEST_F(Member, CreatesATopicThatAClientAsksFor) {
  EXPECT_EQ(metadata_of("bad name").topics.at(0).error, KafkaError::kInvalidTopic);
  EXPECT_EQ(metadata_of("new").topics.at(0).error, KafkaError::kUnknownTopicOrPartition);
  cluster_.run_for(100);
  EXPECT_EQ(metadata_of("new").topics.at(0).partitions.at(0).replicas.size(), 2U);
}

TEST_F(Member, ForwardsOnlyWhatTheControllerAccepts) {
  const auto created = call<CreateTopicsResponse>(
      api::kCreateTopics, 7, CreateTopicsRequest{{{"forwarded", 2, 3, {}, {}}}});
  EXPECT_EQ(created.topics.at(0).error, KafkaError::kNone);
  EXPECT_NE(cluster_.controller().find({"forwarded", 1}), nullptr);
  const auto versions = call<ApiVersionsResponse>(kApiVersionsKey, 4, ApiVersionsRequest{});
  const auto announces = [&](std::int16_t key) {
    return std::ranges::count(versions.apis, key, &ApiVersionsResponse::Api::key);
  };
  EXPECT_EQ(announces(api::kCreateTopics), 1);
  EXPECT_EQ(announces(api::kMetadata), 1);
  EXPECT_EQ(announces(20), 0);  // the model has no DeleteTopics
  EXPECT_EQ(versions.finalized.size(), cluster_.controller().state().features.size());
}

TEST_F(Member, DescribesPartitionsInPages) {
  create("wide", {{1}, {2}, {3}});
  std::string pages;
  DescribeTopicPartitionsRequest request{{}, 2};
  for (bool has_more = true; has_more; has_more = request.cursor.has_value()) {
    const auto page =
        call<DescribeTopicPartitionsResponse>(kDescribeTopicPartitionsKey, 0, request);
    for (const auto& topic : page.topics) {
      for (const auto& partition : topic.partitions)
        pages += topic.name + std::to_string(partition.state.partition) + ' ';
    }
    pages += '|';
    request.cursor = page.next;
  }
  EXPECT_EQ(pages, "t0 wide0 |wide1 wide2 |");
}

TEST_F(Member, DescribesDynamicDefaultsAndHidesUnknownValues) {
  for (const char* const name : {"log.retention.ms", "ssl.key.password"})
    cluster_.controller().append_record(config_record(ConfigOwner::kBroker, "", name, "1234"));
  cluster_.run_for(100);
  using Keys = std::vector<std::string>;
  const auto response = call<DescribeConfigsResponse>(
      kDescribeConfigsKey, 4,
      DescribeConfigsRequest{{{2, "t", Keys{"retention.ms"}}, {4, "", Keys{"ssl.key.password"}}}});
  const DescribeConfigsResponse::Config& retention = response.results.at(0).configs.at(0);
  EXPECT_EQ(retention.value, "1234");
  EXPECT_EQ(retention.source, static_cast<std::int8_t>(ConfigSource::kDynamicDefault));
  EXPECT_FALSE(response.results.at(1).configs.at(0).value);
  EXPECT_EQ(cluster_.log(1, {"t", 0})->options().retention_ms, 1234);
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
