// Sends the sample requests of every API without, with some and with all of the ACLs they need.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/authorization/authorized_node.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/protocol/messages/envelope.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker::samples {
namespace {

constexpr std::int16_t kKeyLimit = 256;

const Api* api_of(NodeKind kind, std::int16_t key) {
  return kind == NodeKind::kSingle ? find_api(key) : find_member_api(key);
}

std::vector<std::int16_t> versions_of(const Sample& sample, const Api* api) {
  std::vector<std::int16_t> versions;
  if (api == nullptr) return versions;
  for (std::int16_t version = api->lowest; version <= api->highest; ++version) {
    if (sample.has_version(version)) versions.push_back(version);
  }
  return versions;
}

/// Empty for a forwarded API.
std::vector<std::int16_t> served_versions(NodeKind kind, const Sample& sample) {
  const Api* const api = api_of(kind, sample.key);
  return versions_of(sample, api != nullptr && api->serve != kForwarded ? api : nullptr);
}

std::string label_of(const Sample& sample, std::int16_t version) {
  return text("{} version {}, sample {}", find_member_api(sample.key)->name, version,
              &sample - all().data());
}

std::string principal_of(const Sample& sample, std::size_t missing) {
  return text("User:sample-{}-without-{}", &sample - all().data(), missing);
}

/// Grants that principal all ACLs that the sample needs, except for the one with index `missing`.
void grant_all_but(AuthorizedNode& node, const Sample& sample, std::size_t missing) {
  for (std::size_t i = 0; i < sample.needs.size(); ++i) {
    if (i != missing) node.set_acl(principal_of(sample, missing), sample.needs[i]);
  }
}

class EveryApi : public ::testing::TestWithParam<NodeKind> {
 protected:
  struct State {
    std::uint64_t disk = 0;
    std::vector<std::optional<Bytes>> descriptions;
  };

  void start() {
    node_.reset();
    node_ = std::make_unique<AuthorizedNode>(GetParam());
    ids_ = node_->prepare_samples();
  }
  AuthorizedNode& node() { return *node_; }

  /// The disk, and the super user's view through every sample that only reads.
  State state() {
    node_->run_for(5);
    State state{node_->disk_digest(), {}};
    for (const Sample& sample : all()) {
      const std::vector<std::int16_t> versions = served_versions(GetParam(), sample);
      if (sample.effect == Effect::kReads && !versions.empty())
        state.descriptions.push_back(send(kSuperUser, sample, versions.back()));
    }
    return state;
  }
  std::optional<Bytes> send(const std::string& principal, const Sample& sample,
                            std::int16_t version) {
    return node_->exchange(principal, sample.frame(version, ids_));
  }
  KafkaError outcome(const std::string& principal, const Sample& sample, std::int16_t version) {
    std::optional<Bytes> response = send(principal, sample, version);
    return response ? sample.outcome(version, *response) : KafkaError::kNetworkException;
  }

  void expect_refusals(const Sample& sample, std::int16_t version) {
    SCOPED_TRACE(label_of(sample, version));
    if (sample.needs.empty()) return void(send("User:nobody", sample, version));
    EXPECT_EQ(outcome("User:nobody", sample, version), sample.needs.front().refusal);
    for (std::size_t i = 0; sample.needs.size() > 1 && i < sample.needs.size(); ++i)
      EXPECT_EQ(outcome(principal_of(sample, i), sample, version), sample.needs[i].refusal);
  }

  /// Also shows that `state` notices the change that a refused request would have made.
  void expect_success(const Sample& sample, std::int16_t version) {
    SCOPED_TRACE(label_of(sample, version));
    grant_all_but(node(), sample, sample.needs.size());
    const std::string principal = principal_of(sample, sample.needs.size());
    const bool must_change = sample.effect == Effect::kChanges;
    const State before = must_change ? state() : State();
    EXPECT_EQ(outcome(principal, sample, version), sample.granted);
    if (!must_change) return;
    const State after = state();
    EXPECT_TRUE(after.disk != before.disk || after.descriptions != before.descriptions);
    start();
  }

 private:
  std::unique_ptr<AuthorizedNode> node_;
  Ids ids_;
};

TEST_P(EveryApi, HasASampleForEachVersion) {
  for (std::int16_t key = 0; key < kKeyLimit; ++key) {
    const Api* const api = api_of(GetParam(), key);
    if (api == nullptr) continue;
    EXPECT_TRUE(GetParam() == NodeKind::kMember || api->serve != kForwarded) << api->name;
    for (std::int16_t version = api->lowest; version <= api->highest; ++version) {
      EXPECT_TRUE(std::ranges::any_of(
          all(), [&](const Sample& it) { return it.key == key && it.has_version(version); }))
          << api->name << " version " << version << " is missing in sample_requests.cc";
    }
  }
}

TEST_P(EveryApi, RefusesAClientThatLacksAnAclAndChangesNothing) {
  start();
  node().await_idle_disk();
  for (const Sample& sample : all()) {
    const std::vector<std::int16_t> versions = served_versions(GetParam(), sample);
    if (versions.empty()) continue;
    // These ACLs belong to the state.
    for (std::size_t i = 0; i < sample.needs.size(); ++i)
      grant_all_but(node(), sample, i);
    const State before = state();
    for (const std::int16_t version : versions)
      expect_refusals(sample, version);
    const State after = state();
    EXPECT_EQ(after.disk, before.disk) << label_of(sample, versions.front());
    EXPECT_TRUE(after.descriptions == before.descriptions) << label_of(sample, versions.front());
  }
}

TEST_P(EveryApi, ServesAClientThatHasExactlyTheNeededAcls) {
  start();
  for (const Sample& sample : all()) {
    if (!sample.read || (sample.needs_cluster && GetParam() == NodeKind::kSingle)) continue;
    std::vector<std::int16_t> versions = served_versions(GetParam(), sample);
    // Each change needs a new broker, and a cluster takes longer to start.
    if (GetParam() == NodeKind::kMember && sample.effect == Effect::kChanges && versions.size() > 2)
      versions = {versions.front(), versions.back()};
    for (const std::int16_t version : versions)
      expect_success(sample, version);
    if (sample.effect == Effect::kMayChange && !versions.empty()) start();
  }
}

INSTANTIATE_TEST_SUITE_P(Authorization, EveryApi,
                         ::testing::Values(NodeKind::kSingle, NodeKind::kMember),
                         [](const ::testing::TestParamInfo<NodeKind>& kind) {
                           return kind.param == NodeKind::kSingle ? "SingleNode" : "Member";
                         });

std::string text_of(const Bytes& bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// Records the envelopes that reach the controller, and empties them so that it rejects them.
void capture_envelopes(simulation::SimCluster& cluster, std::vector<EnvelopeRequest>& envelopes) {
  cluster.network().intercept([&envelopes](simulation::Packet& packet) {
    if (packet.api != kEnvelopeApi.key || packet.is_response) return simulation::Fate::kDelivered;
    RequestHeader header;
    EnvelopeRequest envelope = simulation::decode_frame<EnvelopeRequest>(
                                   simulation::describe_request_start, header, packet.frame)
                                   .value();
    envelopes.push_back(envelope);
    envelope.request.clear();
    packet.frame = simulation::encode_frame(simulation::describe_request_start, header, envelope);
    return simulation::Fate::kDelivered;
  });
}

TEST(ForwardedApis, ValidateBrokerSettingsOnlyForAnAuthorizedClient) {
  AuthorizedNode node(NodeKind::kMember);
  const auto error_for = [&node](const std::string& principal) {
    const ChangeConfigsRequest request{{{4, "", {{"log.retention.ms", 0, "730d"}}}}};
    return node.call<AlterConfigsResponse>(principal, 44, 1, request).results.at(0).error;
  };
  EXPECT_EQ(error_for("User:nobody"), KafkaError::kClusterAuthorizationFailed);
  EXPECT_EQ(error_for(kSuperUser), KafkaError::kInvalidRequest);
}

TEST(ForwardedApis, ReachTheControllerUnchangedWithTheClientsPrincipalAndAddress) {
  std::vector<EnvelopeRequest> envelopes;
  AuthorizedNode node(NodeKind::kMember);
  const Ids ids = node.prepare_samples();
  capture_envelopes(node.cluster(), envelopes);
  node.await_idle_disk();
  const std::uint64_t disk = node.disk_digest();
  for (const Sample& sample : all()) {
    const Api* const api = find_member_api(sample.key);
    if (api->serve != kForwarded) continue;
    for (const std::int16_t version : versions_of(sample, api)) {
      SCOPED_TRACE(label_of(sample, version));
      envelopes.clear();
      const Bytes request = sample.frame(version, ids);
      EXPECT_EQ(node.exchange("User:nobody", request), std::nullopt);
      ASSERT_EQ(envelopes.size(), 1U);
      EXPECT_EQ(envelopes[0].request, text_of(request));
      EXPECT_EQ(envelopes[0].principal, std::string("\0\0\5User\7nobody\0\0", 16));
      EXPECT_EQ(envelopes[0].client_address, std::string("\12\0\0\1", 4));
    }
  }
  EXPECT_EQ(node.disk_digest(), disk);
}

}  // namespace
}  // namespace oncelog::tools::broker::samples
