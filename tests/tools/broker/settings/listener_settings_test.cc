// Which listeners a single node serves, and which address it advertises.
#include "tools/broker/settings/listener_settings.h"

#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/tools/broker/settings/settings_file.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/broker/protocol/messages/metadata.h"

namespace oncelog::tools::broker {
namespace {

using ::testing::HasSubstr;

BrokerSettings stock_file(BrokerSettings changes = {}) {
  changes.insert(
      {{"process.roles", "broker,controller"},
       {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
       {"inter.broker.listener.name", "PLAINTEXT"},
       {"advertised.listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"},
       {"controller.listener.names", "CONTROLLER"},
       {"listener.security.protocol.map", "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT,SSL:SSL"}});
  return changes;
}

/// "BOUND ADVERTISED PROTOCOLS", or the error.
std::string served_by(const Applied& applied) {
  if (!applied.error.empty()) return applied.error;
  auto described = describe_listeners(applied.options.listeners, applied.options.security);
  return described["listeners"] + ' ' + described["advertised.listeners"] + ' ' +
         described["listener.security.protocol.map"];
}

constexpr const char* kOnLoopback =
    "PLAINTEXT://127.0.0.1:9092 PLAINTEXT://127.0.0.1:9092 PLAINTEXT:PLAINTEXT";

TEST(SingleNodeListeners, StayOnLoopbackWithKafkasStockFile) {
  const Applied applied = apply_file(stock_file());
  EXPECT_EQ(served_by(applied), kOnLoopback);
  EXPECT_THAT(applied.warnings, HasSubstr("add --override listeners=PLAINTEXT://:9092"));
  EXPECT_EQ(served_by(apply_file(stock_file({{"listeners", "PLAINTEXT://$HOST"}}))), kOnLoopback);
  EXPECT_EQ(served_by(apply_file({{"listeners", "[PLAINTEXT://:9092]"}})), kOnLoopback);
  EXPECT_EQ(served_by(apply_file({{"authorizer.class.name", kAuthorizerName}})), kOnLoopback);
}

TEST(SingleNodeListeners, ApplyWithTlsAnAuthorizerOrAnOverride) {
  EXPECT_EQ(served_by(apply_file(stock_file({{"authorizer.class.name", kAuthorizerName}}))),
            "PLAINTEXT://:9092 PLAINTEXT://localhost:9092 PLAINTEXT:PLAINTEXT");
  EXPECT_EQ(served_by(apply_file(stock_file(), {{"listeners", "PLAINTEXT://:1"}})),
            "PLAINTEXT://:1 PLAINTEXT://localhost:9092 PLAINTEXT:PLAINTEXT");
  EXPECT_EQ(served_by(apply_file(stock_file(
                {{"listeners", "ssl://[::1]:2,PLAINTEXT://a:1"}, {"ssl.keystore.location", "k"}}))),
            "SSL://[::1]:2,PLAINTEXT://a:1 SSL://[::1]:2,PLAINTEXT://localhost:9092 "
            "PLAINTEXT:PLAINTEXT,SSL:SSL");
}

TEST(SingleNodeListeners, TakeTheProtocolOfTheDefaultListenerFromTheMap) {
  EXPECT_EQ(served_by(apply_file({{"listener.security.protocol.map", "PLAINTEXT:SSL"},
                                  {"ssl.keystore.location", "k"}})),
            "PLAINTEXT://127.0.0.1:9092 PLAINTEXT://127.0.0.1:9092 PLAINTEXT:SSL");
}

TEST(SingleNodeListeners, ReturnToLoopbackWithEmptyOverrides) {
  const Applied applied =
      apply_file(stock_file({{"listeners", "SASL_SSL://:9092"},
                             {"sasl.enabled.mechanisms", "GSSAPI"},
                             {"listener.name.other.ssl.client.auth", "required"},
                             {"ssl.unknown", "1"},
                             {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}}),
                 {{"listeners", ""}, {"authorizer.class.name", ""}, {"ssl.unknown", ""}});
  EXPECT_EQ(served_by(applied), kOnLoopback);
  EXPECT_FALSE(applied.options.security.authorizer.enabled);
}

TEST(SingleNodeListeners, AreRefusedIfTheirProtocolIsInDoubt) {
  EXPECT_THAT(apply_file({{"listeners", "SASL_SLL://:1"}}).error,
              HasSubstr("listeners: the listener SASL_SLL has no security protocol"));
  EXPECT_THAT(apply_file({{"listener.security.protocol.map", "A:TLS"}}).error,
              HasSubstr("invalid value \"A:TLS\""));
  EXPECT_THAT(apply_file({{"listener.security.protocol.map", "A:SSL,a:PLAINTEXT"}}).error,
              HasSubstr("two protocols for A"));
  EXPECT_THAT(apply_file({{"listeners", "SSL://:1,PLAINTEXT://:1"}}).error, HasSubstr(":1 twice"));
  EXPECT_THAT(apply_file({}, {{"listeners", "CONTROLLER://:1"}}).error,
              HasSubstr("not a controller's"));
}

TEST(SingleNodeListeners, AdvertiseTheOneThatReceivedTheRequest) {
  SimBroker sim([](BrokerOptions& options) {
    options.listeners = {{"INSIDE", {"inside", 1}}, {"OUTSIDE", {"outside", 2}}};
  });
  for (const Listener& listener : sim.options().listeners) {
    SimClient client(sim, kAnonymous, listener.name);
    MetadataRequest create;
    create.topics = {"created-" + listener.name};
    create.auto_create = true;
    const BrokerNode listed = client.call<MetadataResponse>(3, 9, create).brokers.at(0);
    EXPECT_EQ((Endpoint{listed.host, listed.port}), listener.advertised);
    const BrokerNode described =
        client.call<DescribeClusterResponse>(60, 0, DescribeClusterRequest()).brokers.at(0);
    EXPECT_EQ((Endpoint{described.host, described.port}), listener.advertised);
    FindCoordinatorRequest find;
    find.keys = {"group"};
    const auto found = client.call<FindCoordinatorResponse>(10, 4, find).coordinators.at(0);
    EXPECT_EQ((Endpoint{found.host, found.port}), listener.advertised);
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
