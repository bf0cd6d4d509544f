// The configuration changes that a member refuses, and how it forwards the others.
#include "tools/broker/settings/dynamic_settings.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tools/broker/protocol/messages/envelope.h"
#include "tools/broker/settings/dynamic_trust.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::simulation {
namespace {

KafkaError outcome_of(const std::string& resource, const ChangeConfigsRequest::Change& change,
                      const TopicConfig& stored = {}) {
  BrokerOptions options;
  options.node_id = 1;
  options.data_dirs = {"/data", "/more"};
  return check_broker_changes(options, {{"", stored}}, {4, resource, {change}}).error;
}

TEST(DynamicSettings, NeedAValidValueAndANameThatCanChange) {
  for (const auto& [name, value] : {std::pair{"log.retention.ms", "730d"},
                                    {"log.retention.ms", "0"},
                                    {"log.retention.bytes", ""},
                                    {"log.retention.hours", "8760"},
                                    {"log.cleanup.policy", "compacted"},
                                    {"log.segment.bytes", "1000"},
                                    {"log.local.retention.ms", "-1"},
                                    {"log.remote.copy.lag.ms", "604800001"},
                                    {"min.insync.replicas", "0"},
                                    {"leader.replication.throttled.rate", "10M"},
                                    {"queued.max.requests", "5"},
                                    {"journal.bytes.max", "1048576"},
                                    {"ssl.keystore.type", "PEM"},
                                    {"listener.name.a.max.connections", "many"},
                                    {"max.connections.per.ip", "0"},
                                    {"max.connections", "0"},
                                    {"listeners", "a:1"},
                                    {"listener.security.protocol.map", "A:TLS"},
                                    {"cordoned.log.dirs", "*"},
                                    {"cordoned.log.dirs", "/data,/more"},
                                    {"cordoned.log.dirs", "/other"}}) {
    EXPECT_EQ(outcome_of("1", {name, 0, value}), KafkaError::kInvalidRequest) << name;
    EXPECT_EQ(outcome_of("", {name, 1, {}}, {{name, value}}), KafkaError::kNone) << name;
    EXPECT_EQ(outcome_of("", {"log.roll.ms", 0, "5"}, {{name, value}}), KafkaError::kNone) << name;
  }
}

TEST(DynamicSettings, AreAcceptedInTheirScope) {
  for (const auto& [name, value] : {std::pair{"log.retention.ms", " -5 "},
                                    {"log.cleanup.policy", "compact, delete"},
                                    {"listener.name.a.max.connections", "5"},
                                    {"plugin.setting", "x"}}) {
    EXPECT_EQ(outcome_of("", {name, 0, value}), KafkaError::kNone) << name;
  }
  EXPECT_EQ(outcome_of("1", {"listeners", 0, "A://:1,B://b:2"}), KafkaError::kNone);
  EXPECT_EQ(outcome_of("1", {"listener.security.protocol.map", 0, "A:sasl_ssl"}),
            KafkaError::kNone);
  for (const char* const name : {"cordoned.log.dirs", "listener.name.a.ssl.keystore.location"}) {
    EXPECT_EQ(outcome_of("1", {name, 0, "/data"}), KafkaError::kNone) << name;
    EXPECT_EQ(outcome_of("", {name, 0, "/data"}), KafkaError::kInvalidRequest) << name;
    EXPECT_EQ(outcome_of("2", {name, 0, "/data"}), KafkaError::kInvalidRequest) << name;
  }
}

TEST(DynamicSettings, AreAppendedOnlyToListsAndOnlyIfValid) {
  EXPECT_EQ(outcome_of("", {"log.cleanup.policy", 2, "compact"}), KafkaError::kNone);
  EXPECT_EQ(outcome_of("", {"log.cleanup.policy", 2, "keep"}), KafkaError::kInvalidRequest);
  EXPECT_EQ(outcome_of("", {"log.cleanup.policy", 3, "keep"}), KafkaError::kNone);
  EXPECT_EQ(outcome_of("", {"log.retention.ms", 2, "5"}), KafkaError::kInvalidConfig);
}

/// Sends `request` to a member. The controller returns kPolicyViolation for each resource that
/// reaches it, which must be only those named "forwarded".
template <class Request>
std::vector<KafkaError> errors_through_member(std::int16_t key, std::int16_t version,
                                              const Request& request) {
  std::string results;
  SimCluster cluster{SimClusterOptions{}};
  EXPECT_TRUE(cluster.await_stable());
  RequestHeader outer;
  cluster.network().intercept([&](Packet& packet) {
    if (packet.api != kEnvelopeApi.key) return Fate::kDelivered;
    if (packet.is_response) {
      packet.frame = encode_frame(describe_response_start, outer, EnvelopeResponse{results});
      return Fate::kDelivered;
    }
    std::string inner =
        std::string(kLengthBytes, '\0') +
        decode_frame<EnvelopeRequest>(describe_request_start, outer, packet.frame).value().request;
    RequestHeader header;
    const Request seen = decode_frame<Request>(describe_request_start, header,
                                               std::as_writable_bytes(std::span(inner)))
                             .value();
    EXPECT_EQ(seen.validate_only, request.validate_only);
    AlterConfigsResponse response;
    for (const auto& resource : seen.resources) {
      EXPECT_EQ(resource.name, "forwarded");
      response.results.push_back({KafkaError::kPolicyViolation, {}, resource.type, resource.name});
    }
    const std::vector<std::byte> frame = encode_frame(describe_response_start, header, response);
    results =
        std::string(reinterpret_cast<const char*>(frame.data()), frame.size()).substr(kLengthBytes);
    return Fate::kDelivered;
  });
  const AlterConfigsResponse response =
      cluster.call<AlterConfigsResponse>({1, key, version}, request).value();
  std::vector<KafkaError> errors;
  errors.reserve(response.results.size());
  for (const AlterConfigsResponse::Result& result : response.results)
    errors.push_back(result.error);
  return errors;
}

TEST(ConfigChanges, ReachTheControllerWithoutTheInvalidResources) {
  const std::vector expected{KafkaError::kInvalidRequest, KafkaError::kPolicyViolation,
                             KafkaError::kInvalidRequest};
  ChangeConfigsRequest changes{{{4, "", {{"log.retention.ms", 0, "730d"}}},
                                {2, "forwarded", {{"retention.ms", 0, "5"}}},
                                {2, "null", {{"retention.ms", 0, std::nullopt}}}},
                               true};
  const AlterConfigsRequest replacements{{{4, "1", {{"log.retention.hours", "5"}}},
                                          {2, "forwarded", {{"retention.ms", "5"}}},
                                          {2, "null", {{"retention.ms", std::nullopt}}}}};
  EXPECT_EQ(errors_through_member(44, 0, changes), expected);
  EXPECT_EQ(errors_through_member(44, 1, changes), expected);
  EXPECT_EQ(errors_through_member(33, 2, replacements), expected);
  changes.resources.resize(1);
  EXPECT_EQ(errors_through_member(44, 1, changes), std::vector{KafkaError::kInvalidRequest});
}

TEST(DynamicSettings, NeverLeaveAWithdrawnTrustStoreInUse) {
  const std::string name = "listener.name.a.ssl.truststore.location";
  BrokerOptions options;
  options.security.listeners["A"].protocol = SecurityProtocol::kSsl;
  options.security.listeners["A"].tls.truststore.location = "old.pem";
  EXPECT_EQ(check_broker_changes(options, {}, {4, "0", {{name, 0, "old.pem"}}}).error,
            KafkaError::kNone);
  EXPECT_NE(check_broker_changes(options, {}, {4, "0", {{name, 0, "new.pem"}}}).error,
            KafkaError::kNone);
  ClusterMetadata image;
  image.broker_configs["1"][name] = "new.pem";
  EXPECT_TRUE(check_stored_trust(options.security, image, 2).ok());
  EXPECT_FALSE(check_stored_trust(options.security, image, 1).ok());
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
