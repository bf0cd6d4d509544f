// Outgoing logins, against a broker in the simulator.
#include "tools/broker/sasl/sasl_network.h"

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sasl/sasl_users.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/requests/peer.h"

namespace oncelog::tools::broker {
namespace {

/// Connects to a listener of a `SimBroker`, and counts the connections.
class DirectNetwork final : public Network {
 public:
  class DirectLink;

  explicit DirectNetwork(SimBroker& sim) : sim_(sim) {}
  std::unique_ptr<Link> link(Endpoint endpoint) override;

  int connections = 0;
  DirectLink* latest = nullptr;

 private:
  SimBroker& sim_;
};

/// The endpoint's host is the name of the listener.
class DirectNetwork::DirectLink final : public Link {
 public:
  DirectLink(DirectNetwork& network, std::string listener)
      : network_(network), listener_(std::move(listener)), poll_(network.sim_.broker().loop()) {}

  void exchange(Encoded request, std::int64_t /*timeout_ms*/, Done done) override {
    if (!client_) {
      client_ = std::make_unique<SimClient>(network_.sim_, kAnonymous, listener_);
      ++network_.connections;
      network_.latest = this;
    }
    pending_.push_back(std::move(done));
    client_->receive(std::span(request.bytes).subspan(kLengthBytes));
    poll_.start(1, [this] { poll(); });
  }
  bool has_connection() const override { return client_ != nullptr; }

  void close() {
    client_.reset();
    poll_.cancel();
    for (const Done& done : std::exchange(pending_, {}))
      done(make_error(ErrorCode::kIo, "closed"));
  }

 private:
  void poll() {
    if (client_->answer_count() == 0 && client_->is_closed()) return close();
    poll_.start(1, [this] { poll(); });
    if (client_->answer_count() == 0) return;
    const Done done = std::move(pending_.front());
    pending_.pop_front();
    done(std::make_shared<std::vector<std::byte>>(client_->take_frame()));
  }

  DirectNetwork& network_;
  const std::string listener_;
  std::unique_ptr<SimClient> client_;
  std::deque<Done> pending_;
  ScopedTimer poll_;
};

std::unique_ptr<Link> DirectNetwork::link(Endpoint endpoint) {
  return std::make_unique<DirectLink>(*this, endpoint.host);
}

/// Counts the blocking jobs, each of which salts a password.
class CountingLoop final : public Loop {
 public:
  explicit CountingLoop(Loop& inner) : inner_(inner) {}

  std::int64_t now_ms() override { return inner_.now_ms(); }
  void post(Task task) override { inner_.post(std::move(task)); }
  Timer after(std::int64_t ms, Task task) override { return inner_.after(ms, std::move(task)); }
  void cancel(Timer timer) override { inner_.cancel(timer); }
  void block(Task work, Task done) override {
    ++jobs;
    inner_.block(std::move(work), std::move(done));
  }

  int jobs = 0;

 private:
  Loop& inner_;
};

class OutgoingLogin : public ::testing::Test {
 protected:
  using Outcomes = std::vector<std::string>;

  OutgoingLogin() { add_scram_users(sim_.broker()); }

  void use(const SaslLogin& login, const std::string& listener = kSaslListener) {
    peer_.reset();
    network_ = std::make_unique<SaslNetwork>(loop_, direct_, login);
    peer_ = std::make_unique<Peer>(loop_, *network_, Endpoint{listener, 1});
  }
  /// A Fetch of the topic "orders", which is empty. Its outcome is `label` or the error.
  void send(const std::string& label, std::int32_t wait_ms = 0) {
    peer_->call<FetchPartitionsResponse>(
        {kFetch, 11, 11, 12}, fetch_from("orders", 0, wait_ms), 30'000,
        [this, label](const Result<Received<FetchPartitionsResponse>>& response) {
          outcomes_.push_back(response.ok() ? label : response.error().message);
        });
  }
  Outcomes await(std::size_t count) {
    sim_.run_until([&] { return outcomes_.size() >= count; });
    return std::exchange(outcomes_, {});
  }
  std::string call() {
    send("ok");
    return await(1).at(0);
  }
  void create_orders() {
    SimClient client(sim_);
    create_topic(client, "orders");
  }

  std::vector<std::string> lines_;
  const CapturedEventLog captured_{[this](const std::string& line) {
    if (line.contains("event=login_failed")) lines_.push_back(line);
  }};
  SimBroker sim_{
      [](BrokerOptions& options) { add_sasl_listener(options).reauthentication_ms = 1000; }};
  CountingLoop loop_{sim_.broker().loop()};
  const std::shared_ptr<DirectNetwork> direct_ = std::make_shared<DirectNetwork>(sim_);
  std::unique_ptr<SaslNetwork> network_;
  std::unique_ptr<Peer> peer_;
  Outcomes outcomes_;
};

TEST_F(OutgoingLogin, PrecedesPipelinedRequestsWithEveryMechanism) {
  for (const SaslMechanism mechanism : kSaslMechanisms) {
    use(login_of(mechanism, "alice"));
    send("a");
    send("b");
    EXPECT_EQ(await(2), (Outcomes{"a", "b"}));
    EXPECT_EQ(call(), "ok");
  }
  EXPECT_EQ(direct_->connections, 3);
}

TEST_F(OutgoingLogin, IsRepeatedAfterAnIdleConnectionWasClosedWithoutSaltingAgain) {
  use(login_of(SaslMechanism::kScramSha256, "alice"));
  call();
  direct_->latest->close();
  EXPECT_EQ(call(), "ok");
  EXPECT_EQ(direct_->connections, 2);
  EXPECT_EQ(loop_.jobs, 1);
}

TEST_F(OutgoingLogin, SaltsAgainForANewCredential) {
  const SaslLogin login = login_of(SaslMechanism::kScramSha256, "alice");
  use(login);
  call();
  SecurityChange change;
  change.credentials[{"alice", ScramMechanism::kSha256}] =
      make_scram_credential(login.mechanism, login.password.reveal());
  sim_.broker().security().apply(change);
  direct_->latest->close();
  EXPECT_EQ(call(), "ok");
  EXPECT_EQ(loop_.jobs, 2);
}

TEST_F(OutgoingLogin, FailsEveryPendingRequestWithItsConnectionAndRecovers) {
  create_orders();
  use(login_of(SaslMechanism::kPlain, "alice"));
  call();
  send("a", 500);
  send("b");
  direct_->latest->close();
  EXPECT_EQ(await(2), (Outcomes{"closed", "closed"}));
  EXPECT_EQ(call(), "ok");
}

TEST_F(OutgoingLogin, IsRenewedBetweenRequestsBeforeTheSessionExpires) {
  create_orders();
  use(login_of(SaslMechanism::kScramSha512, "alice"));
  Outcomes expected;
  for (int i = 0; i < 40; ++i) {
    send(expected.emplace_back(std::to_string(i)), 50);
    if (i % 2 == 1) sim_.run_until([&] { return outcomes_.size() + 1 == expected.size(); });
  }
  EXPECT_EQ(await(expected.size()), expected);
  EXPECT_GE(direct_->connections, 3);
  EXPECT_EQ(sim_.broker().authentication_log().counts().expired_sessions, 0);
}

TEST_F(OutgoingLogin, ReportsAWrongPasswordInFewLinesWithoutIt) {
  use({SaslMechanism::kPlain, "alice", Secret("hunter2")});
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(call(),
              "PLAIN login as user 'alice' failed: SASL_AUTHENTICATION_FAILED: 'Authentication "
              "failed: Invalid username or password'");
  }
  ASSERT_EQ(lines_.size(), AuthenticationLog::kLinesPerHost);
  EXPECT_NE(lines_[0].find("about=SASL:1 message=\"PLAIN login as user"), std::string::npos);
  EXPECT_EQ(lines_[0].find("hunter2"), std::string::npos);
}

TEST_F(OutgoingLogin, ReportsAListenerWithoutSasl) {
  use(login_of(SaslMechanism::kPlain, "alice"), "PLAINTEXT");
  EXPECT_EQ(call(), "PLAIN login as user 'alice' failed: the listener does not use SASL");
}

TEST_F(OutgoingLogin, SendsNothingToAServerWithAWrongSignature) {
  const SaslLogin login = login_of(SaslMechanism::kScramSha256, "alice");
  ScramCredential credential = credential_of(login);
  credential.server_key = credential.stored_key;
  SecurityChange change;
  change.credentials[{"alice", ScramMechanism::kSha256}] = credential;
  sim_.broker().security().apply(change);
  use(login);
  EXPECT_NE(call().find("invalid server signature"), std::string::npos);
}

TEST_F(OutgoingLogin, CanBeAbandonedAtAnyStep) {
  for (std::size_t steps = 0; steps < 12; ++steps) {
    use(login_of(SaslMechanism::kScramSha256, "alice"));
    send("ok");
    std::size_t taken = 0;
    sim_.run_until([&] { return taken++ == steps; });
    peer_.reset();
    outcomes_.clear();
    sim_.run_for(10);
    EXPECT_EQ(outcomes_, Outcomes());
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
