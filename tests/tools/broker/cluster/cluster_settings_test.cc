// A Java broker's properties, and the refusals that need no controller.
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tools/broker/cluster/member_directories.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/settings/other_voters.h"

namespace oncelog::tools::broker {
namespace {

Result<BrokerOptions> member_with(BrokerSettings settings) {
  settings.insert({{"process.roles", "broker"},
                   {"node.id", "2"},
                   {"controller.listener.names", "CONTROLLER"},
                   {"controller.quorum.bootstrap.servers", "quorum:9093"}});
  BrokerOptions options;
  ONCELOG_TRY(apply_settings(options, settings));
  return options;
}

ClusterOptions cluster_with(BrokerSettings settings) {
  const Result<BrokerOptions> options = member_with(std::move(settings));
  EXPECT_OK(options);
  return options.ok() ? options->cluster.value_or(ClusterOptions()) : ClusterOptions();
}

TEST(ClusterSettings, ReadSeveralListeners) {
  const ClusterOptions cluster =
      cluster_with({{"listeners", "outside://0.0.0.0:9092, INSIDE://[::1]:9094"},
                    {"advertised.listeners", "OUTSIDE://broker.example:19092"},
                    {"inter.broker.listener.name", "inside"},
                    {"listener.security.protocol.map",
                     "OUTSIDE:PLAINTEXT,inside:plaintext,CONTROLLER:PLAINTEXT,SSL:SSL"}});
  ASSERT_EQ(cluster.listeners.size(), 2U);
  EXPECT_EQ(cluster.listeners[0].name, "OUTSIDE");
  EXPECT_EQ(cluster.listeners[0].bound, (Endpoint{"0.0.0.0", 9092}));
  EXPECT_EQ(cluster.listeners[0].advertised, (Endpoint{"broker.example", 19092}));
  EXPECT_EQ(cluster.listeners[1].advertised, (Endpoint{"::1", 9094}));
  EXPECT_EQ(cluster.inter_broker_listener, "INSIDE");
}

TEST(ClusterSettings, AcceptTheValuesThatKafkaPrints) {
  const ClusterOptions cluster = cluster_with({{"process.roles", "[broker]"},
                                               {"advertised.listeners", "null"},
                                               {"authorizer.class.name", ""},
                                               {"broker.rack", "null"},
                                               {"controller.quorum.voters", "[]"},
                                               {"remote.log.storage.system.enable", "false"}});
  ASSERT_EQ(cluster.listeners.size(), 1U);
  EXPECT_EQ(cluster.listeners[0].bound, (Endpoint{"", 9092}));
  ASSERT_EQ(cluster.controllers.size(), 1U);
  EXPECT_EQ(cluster.controllers[0].endpoint, (Endpoint{"quorum", 9093}));
  EXPECT_FALSE(cluster.rack);
}

TEST(ClusterSettings, BindVotersAndReplication) {
  const ClusterOptions cluster = cluster_with({{"controller.quorum.voters", "1@a:1,7@b:2"},
                                               {"broker.rack", "east"},
                                               {"min.insync.replicas", "2"},
                                               {"replica.lag.time.max.ms", "10000"}});
  ASSERT_EQ(cluster.controllers.size(), 2U);
  EXPECT_EQ(cluster.controllers[1].node, 7);
  EXPECT_EQ(cluster.rack, "east");
  EXPECT_EQ(cluster.min_isr, 2);
  EXPECT_EQ(cluster.replication.lag_time_max_ms, 10'000);
}

TEST(ClusterSettings, LeaveTheSizeOfNewTopicsToTheControllerUnlessSet) {
  EXPECT_EQ(cluster_with({}).partitions, -1);
  EXPECT_EQ(cluster_with({}).replication_factor, -1);
  EXPECT_EQ(cluster_with({{"num.partitions", "1"}}).partitions, 1);
  EXPECT_EQ(cluster_with({{"default.replication.factor", "1"}}).replication_factor, 1);
}

TEST(ClusterSettings, NameTheCauseOfARefusal) {
  const std::vector<std::pair<BrokerSettings, std::string>> cases{
      {{{"security.inter.broker.protocol", "SSL"}}, "listener SSL is not in listeners"},
      {{{"listeners", "OTHER://:1"}}, "add OTHER:PROTOCOL to listener.security.protocol.map"},
      {{{"listeners", "PLAINTEXT://:1,CONTROLLER://:2"}}, "the controller listener CONTROLLER"},
      {{{"listeners", "PLAINTEXT://:1,plaintext://:2"}}, "PLAINTEXT twice"},
      {{{"listeners", "localhost:9092"}}, "expected NAME://HOST:PORT"},
      {{{"listeners", "PLAINTEXT://host:65536"}}, "expected NAME://HOST:PORT"},
      {{{"listeners", "PLAINTEXT://0.0.0.0:1"}}, "advertised.listeners needs an address"},
      {{{"advertised.listeners", "OTHER://host:1"}}, "OTHER, which is not in listeners"},
      {{{"remote.log.storage.system.enable", "true"}}, "kafka-reassign-partitions.sh"},
      {{{"node.id", "null"}}, "requires node.id"},
      {{{"controller.listener.names", ""}}, "requires controller.listener.names"},
      {{{"controller.quorum.bootstrap.servers", ""}}, "or controller.quorum.voters"},
      {{{"replica.lag.time.max.ms", "100"}}, "replica.fetch.wait.max.ms (500) exceeds"},
      {{{"min.insync.replicas", "0"}}, "for min.insync.replicas"}};
  for (const auto& [settings, expected] : cases) {
    const Result<BrokerOptions> options = member_with(settings);
    const std::string message = options.ok() ? "accepted" : options.error().message;
    EXPECT_NE(message.find(expected), std::string::npos) << expected << ", got: " << message;
  }
}

TEST(ClusterSettings, LeaveACombinedNodeSingleAndRefuseAController) {
  for (const char* const roles : {"", "broker,controller", "[controller, broker]"}) {
    BrokerOptions options;
    EXPECT_OK(apply_settings(options, {{"process.roles", roles}}));
    EXPECT_FALSE(options.cluster) << roles;
  }
  BrokerOptions options;
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               apply_settings(options, {{"process.roles", "controller"}}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, apply_settings(options, {{"broker.rack", "east"}}));
}

TEST(OtherVoters, AreRecognizedByTheirIds) {
  const auto check = [](const char* voters) {
    return check_no_other_voters({{"node.id", "1"}, {"controller.quorum.voters", voters}});
  };
  for (const char* const voters : {"", "[]", "null", "1@a:1", "[1@a:1]"})
    EXPECT_TRUE(check(voters).ok()) << voters;
  for (const char* const voters : {"2@a:1", "1@a:1,2@b:1", "[1@a:1, 2@b:1]", "a"})
    EXPECT_FALSE(check(voters).ok()) << voters;
}

TEST(OtherVoters, AreRecognizedByTheirAddresses) {
  const auto is_alone = [](const char* servers, const char* advertised) {
    return check_no_other_voters({{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                                  {"advertised.listeners", advertised},
                                  {"controller.quorum.bootstrap.servers", servers}})
        .ok();
  };
  EXPECT_TRUE(is_alone("a:9093", ""));
  EXPECT_TRUE(is_alone("a:9093", "CONTROLLER://a:9093"));
  EXPECT_TRUE(is_alone("localhost:9093", "CONTROLLER://a:9093"));
  EXPECT_FALSE(is_alone("b:9093", "CONTROLLER://a:9093"));
  EXPECT_FALSE(is_alone("localhost:9094", ""));
  EXPECT_FALSE(is_alone("a:9093,b:9093", "CONTROLLER://a:9093"));
}

TEST(MemberDirectories, NeedAClusterIdOrFormatting) {
  testing::SimMachine machine;
  ASSERT_OK(machine.start({"/formatted"}));
  FileSystem& files = machine.io().files();
  EXPECT_ERROR(ErrorCode::kNotFound, check_member_directories(files, {"/new"}, ""));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, check_member_directories(files, {"/new"}, "typo"));
  EXPECT_OK(check_member_directories(files, {"/new"}, "b25jZWxvZy10ZXN0LWlkMQ"));
  EXPECT_OK(check_member_directories(files, {"/new", "/formatted"}, ""));
}

TEST(MemberDirectories, MustNotComeFromASingleNode) {
  testing::SimMachine machine;
  ASSERT_OK(machine.start({"/data"}));
  ASSERT_OK(save_topics(machine.io().files(), "/data", {}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               check_member_directories(machine.io().files(), {"/data"}, ""));
}

}  // namespace
}  // namespace oncelog::tools::broker
