// Every version of every row of the API table is refused without a session, and changes nothing.
// The brokers have no authorizer, so authentication is their only protection.
#include <functional>
#include <list>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/authorization/sample_requests.h"
#include "tests/tools/broker/captured_requests.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sasl/sasl_users.h"
#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/messages/sasl.h"
#include "tools/broker/sasl/mechanism_client.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {
namespace {

using Bytes = std::vector<std::byte>;

constexpr std::int64_t kShortSessionMs = 50;

void add_guarded_listener(BrokerOptions& options) {
  add_sasl_listener(options).reauthentication_ms = kShortSessionMs;
  options.security.failed_authentication_delay_ms = 1;
  options.reserve_bytes = 0;  // its file grows in the background
}

class CountingConnection final : public MemoryConnection {
 public:
  explicit CountingConnection(Broker& broker)
      : MemoryConnection(broker, broker.loop(), "10.0.0.1", kSaslListener) {}

  template <class Request>
  void request(std::int16_t key, std::int16_t version, Request body) {
    const Bytes frame = encode_request({key, version, 0, "test"}, std::move(body));
    receive(std::span(frame).subspan(kLengthBytes));
  }
  void handshake(const char* mechanism, std::int16_t version = 1) {
    request(kSaslHandshakeKey, version, SaslHandshakeRequest{mechanism});
  }
  void token(std::string bytes) {
    request(kSaslAuthenticateKey, 1, SaslAuthenticateRequest{std::move(bytes)});
  }
  void log_in(const char* user) {
    handshake("PLAIN");
    token(plain_token(login_of(SaslMechanism::kPlain, user)));
  }

  int responses = 0;
  std::string closed_why = "still open";

 private:
  void on_response(const Encoded& /*response*/) override { ++responses; }
  void on_closed(const std::string& why) override { closed_why = why; }
};

/// A state without a session.
struct Stage {
  std::string name;
  std::function<void(CountingConnection&)> enter;
  int responses = 0;  ///< to the requests of `enter`
  std::int64_t wait_ms = 0;
};

std::vector<Stage> stages() {
  return {
      {"connected", [](CountingConnection&) {}},
      {"after ApiVersions",
       [](CountingConnection& it) { it.request(kApiVersionsKey, 0, ApiVersionsRequest{}); }, 1},
      {"after the handshake", [](CountingConnection& it) { it.handshake("PLAIN"); }, 1},
      {"before a raw token", [](CountingConnection& it) { it.handshake("PLAIN", 0); }, 1},
      {"before the SCRAM proof",
       [](CountingConnection& it) {
         it.handshake("SCRAM-SHA-256");
         it.token("n,,n=alice,r=nonce");
       },
       2},
      {"after a failed login", [](CountingConnection& it) { it.log_in("bob"); }, 2},
      {"expired", [](CountingConnection& it) { it.log_in("alice"); }, 2, 2 * kShortSessionMs},
      {"re-authenticating",
       [](CountingConnection& it) {
         it.log_in("alice");
         it.handshake("PLAIN");
       },
       3},
  };
}

struct NamedRequest {
  std::string name;
  Bytes frame;
};

/// The samples of every key and version that `find` knows, and the requests of real clients.
std::vector<NamedRequest> guarded_requests(const Api* (*find)(std::int16_t)) {
  const auto is_guarded = [find](std::int16_t key) {
    return find(key) != nullptr && key != kApiVersionsKey && key != kSaslHandshakeKey &&
           key != kSaslAuthenticateKey;
  };
  std::vector<NamedRequest> requests;
  for (std::int16_t key = 0; key < INT16_MAX; ++key) {
    if (!is_guarded(key)) continue;
    const Api& api = *find(key);
    for (std::int16_t version = api.lowest; version <= api.highest; ++version) {
      const std::string name = std::string(api.name) + " version " + std::to_string(version);
      const std::size_t before = requests.size();
      for (const samples::Sample& sample : samples::all()) {
        if (sample.key == key && sample.has_version(version))
          requests.push_back({name, sample.frame(version)});
      }
      EXPECT_GT(requests.size(), before) << "sample_requests.cc lacks " << name;
    }
  }
  for (const std::string& captured : captured_requests()) {
    const auto bytes = std::as_bytes(std::span(captured)).subspan(kLengthBytes);
    Bytes frame(bytes.begin(), bytes.end());
    std::int16_t key = 0;
    Wire(frame, {}).int16(key);
    if (is_guarded(key)) requests.push_back({"captured " + std::string(find(key)->name), frame});
  }
  return requests;
}

struct Subject {
  Broker& broker;
  std::function<void(std::int64_t ms)> run_for;
  std::function<std::vector<std::uint64_t>()> disks;  ///< their digests
};

void expect_refusals(const Subject& subject, const Stage& stage,
                     const std::vector<NamedRequest>& requests) {
  const auto count_refusals = [&] {
    const AuthenticationLog::Counts& counts = subject.broker.authentication_log().counts();
    return counts.failures + counts.expired_sessions;
  };
  const std::int64_t refusals = count_refusals();
  std::list<CountingConnection> connections;
  for (std::size_t i = 0; i < requests.size(); ++i)
    stage.enter(connections.emplace_back(subject.broker));
  subject.run_for(stage.wait_ms);
  auto next = requests.begin();
  for (CountingConnection& connection : connections)
    connection.receive((next++)->frame);
  subject.run_for(100);
  next = requests.begin();
  for (const CountingConnection& connection : connections) {
    SCOPED_TRACE(stage.name + ": " + (next++)->name);
    ASSERT_EQ(connection.responses, stage.responses);
    ASSERT_EQ(connection.closed_why, "");
  }
  EXPECT_EQ(count_refusals() - refusals, std::ssize(requests)) << stage.name;
}

void expect_protection(const Subject& subject, const std::vector<NamedRequest>& requests) {
  add_scram_users(subject.broker);
  subject.run_for(2000);
  const std::vector<std::uint64_t> before = subject.disks();
  for (const Stage& stage : stages()) {
    expect_refusals(subject, stage, requests);
    EXPECT_EQ(subject.disks(), before) << stage.name;
  }

  // The comparison would notice a change: with a login, the Produce requests alone make one.
  CountingConnection connection(subject.broker);
  connection.log_in("alice");
  for (const NamedRequest& request : requests) {
    if (request.name.starts_with("Produce version 7")) connection.receive(request.frame);
  }
  subject.run_for(100);
  EXPECT_NE(subject.disks(), before);
}

TEST(UnauthenticatedClient, IsRefusedEveryApiOfASingleNode) {
  const MutedEventLog muted;
  SimBroker sim(&add_guarded_listener);
  {
    SimClient client(sim);
    create_topic(client, samples::kTopic, 2);
    Buffer batch = batch_of({"a", "b"});
    client.call<ProduceResponse>(kProduce, 7, produce_to(samples::kTopic, 0, batch));
  }
  sim.restart();  // leaves no segment to be written in the background
  expect_protection({sim.broker(), [&](std::int64_t ms) { sim.run_for(ms); },
                     [&] { return std::vector{sim.io().disk().digest()}; }},
                    guarded_requests(&find_api));
}

TEST(UnauthenticatedClient, IsRefusedEveryApiOfAMember) {
  simulation::SimCluster cluster({.adjust = [](BrokerOptions& options) {
    add_guarded_listener(options);
    if (options.cluster) options.cluster->listeners.push_back({kSaslListener, {"sasl", 9093}});
  }});
  ASSERT_TRUE(cluster.await_stable());
  ASSERT_TRUE(cluster.controller().create_topic(samples::kTopic, {{1, 2, 3}, {1, 2, 3}}));
  ASSERT_TRUE(cluster.await_stable());
  const auto disks = [&] {
    std::vector<std::uint64_t> digests;
    for (const simulation::NodeId node : cluster.nodes())
      digests.push_back(cluster.machine(node).disk().digest());
    return digests;
  };
  expect_protection(
      {*cluster.machine(1).broker(), [&](std::int64_t ms) { cluster.run_for(ms); }, disks},
      guarded_requests(&find_member_api));
}

}  // namespace
}  // namespace oncelog::tools::broker
