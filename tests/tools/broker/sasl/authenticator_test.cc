// The SASL exchange on a connection: its order, failures, and re-authentication.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sasl/sasl_users.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/messages/sasl.h"
#include "tools/broker/sasl/mechanism_client.h"

namespace oncelog::tools::broker {
namespace {

constexpr SaslMechanism kPlain = SaslMechanism::kPlain;
constexpr std::int64_t kLifetimeMs = 10'000;

class SaslSession : public ::testing::Test {
 protected:
  explicit SaslSession(std::int64_t lifetime_ms = 0)
      : sim_([lifetime_ms](BrokerOptions& options) {
          add_sasl_listener(options).reauthentication_ms = lifetime_ms;
          options.security.authorizer = {true, {kAnonymous, "User:admin"}};
        }) {
    add_scram_users(sim_.broker());
    connect();
  }

  /// The certificate's principal is a super user, which must not count on this listener.
  void connect() { client_ = std::make_unique<SimClient>(sim_, "User:admin", kSaslListener); }
  SaslHandshakeResponse handshake(std::string_view mechanism, std::int16_t version = 1) {
    return client_->call<SaslHandshakeResponse>(kSaslHandshakeKey, version,
                                                SaslHandshakeRequest{std::string(mechanism)});
  }
  SaslAuthenticateResponse send_token(std::string token, std::int16_t version = 2) {
    return client_->call<SaslAuthenticateResponse>(kSaslAuthenticateKey, version,
                                                   SaslAuthenticateRequest{std::move(token)});
  }
  /// Returns the last response.
  SaslAuthenticateResponse log_in(const SaslLogin& login, std::int16_t version = 2) {
    EXPECT_EQ(handshake(mechanism_name(login.mechanism)).error, KafkaError::kNone);
    if (login.mechanism == kPlain) return send_token(plain_token(login), version);
    ScramClient scram(login.mechanism, login.user, "nonce");
    SaslAuthenticateResponse response = send_token(scram.first_message(), version);
    if (!scram.read_server_first(response.token).ok()) return response;
    response = send_token(scram.final_message(salted_password_of(login)), version);
    EXPECT_EQ(scram.read_server_final(response.token).ok(), response.error == KafkaError::kNone);
    return response;
  }
  /// The token of the response, or "closed".
  std::string send_raw(std::string_view token) {
    const auto bytes = std::as_bytes(std::span(token));
    client_->send_bytes({bytes.begin(), bytes.end()});
    sim_.run_until([&] { return client_->answer_count() > 0 || client_->is_closed(); });
    if (client_->answer_count() == 0) return "closed";
    std::vector<std::byte> frame = client_->take_frame();
    std::string response = "no length";
    Wire(frame, {}).bytes(response);
    return response;
  }
  bool is_served() {
    return client_->try_call<MetadataResponse>(kMetadata, 9, MetadataRequest{}).has_value();
  }
  const AuthenticationLog::Counts& counts() { return sim_.broker().authentication_log().counts(); }

  std::string log_;
  const CapturedEventLog captured_{[this](const std::string& line) { log_ += line + '\n'; }};
  SimBroker sim_;
  std::unique_ptr<SimClient> client_;
};

TEST_F(SaslSession, LogsInWithEveryMechanismAndVersion) {
  for (const SaslMechanism mechanism : kSaslMechanisms) {
    for (std::int16_t version = 0; version <= 2; ++version) {
      connect();
      client_->call<ApiVersionsResponse>(kApiVersionsKey, 3, ApiVersionsRequest{"x", "1"});
      EXPECT_FALSE(client_->is_authenticated());
      const SaslAuthenticateResponse response = log_in(login_of(mechanism, "alice"), version);
      EXPECT_EQ(response.error, KafkaError::kNone);
      EXPECT_EQ(response.session_lifetime_ms, 0);
      EXPECT_TRUE(client_->is_authenticated() && is_served());
    }
  }
  EXPECT_EQ(counts().successes, 9);
}

TEST_F(SaslSession, AuthorizesTheUserOfTheLoginAndNotOfTheCertificate) {
  log_in(login_of(SaslMechanism::kScramSha512, "alice"));
  create_topic(*client_, "orders");
  EXPECT_EQ(sim_.broker().topics().find("orders"), nullptr);
  connect();
  log_in(login_of(SaslMechanism::kScramSha512, "admin"));
  create_topic(*client_, "orders");
  EXPECT_NE(sim_.broker().topics().find("orders"), nullptr);
}

TEST_F(SaslSession, ExchangesRawTokensAfterHandshakeVersionZero) {
  handshake("PLAIN", 0);
  EXPECT_EQ(send_raw(plain_token(login_of(kPlain, "alice"))), "");
  EXPECT_TRUE(is_served());

  connect();
  const SaslLogin login = login_of(SaslMechanism::kScramSha256, "alice");
  handshake("SCRAM-SHA-256", 0);
  ScramClient scram(login.mechanism, login.user, "nonce");
  ASSERT_TRUE(scram.read_server_first(send_raw(scram.first_message())).ok());
  EXPECT_TRUE(
      scram.read_server_final(send_raw(scram.final_message(salted_password_of(login)))).ok());
  EXPECT_TRUE(is_served());

  connect();
  handshake("PLAIN", 0);
  EXPECT_EQ(send_raw(plain_token(login_of(kPlain, "bob"))), "closed");
}

TEST_F(SaslSession, DelaysAFailureAndReadsNothingAfterIt) {
  handshake("PLAIN");
  for (const char* const user : {"bob", "alice"}) {
    client_->send_request(kSaslAuthenticateKey, 1,
                          SaslAuthenticateRequest{plain_token(login_of(kPlain, user))});
  }
  sim_.run_for(90);
  EXPECT_EQ(client_->answer_count(), 0U);
  EXPECT_FALSE(client_->is_closed());
  sim_.run_for(20);
  ASSERT_EQ(client_->answer_count(), 1U);
  EXPECT_EQ(client_->take_answer<SaslAuthenticateResponse>(kSaslAuthenticateKey, 1).error,
            KafkaError::kSaslAuthenticationFailed);
  EXPECT_TRUE(client_->is_closed());
  EXPECT_FALSE(client_->is_authenticated());
}

TEST_F(SaslSession, CountsAFailureWhoseClientLeavesDuringTheDelay) {
  handshake("PLAIN");
  client_->send_request(kSaslAuthenticateKey, 1, SaslAuthenticateRequest{"wrong"});
  client_.reset();
  sim_.run_for(200);
  EXPECT_EQ(counts().failures, 1);
}

TEST_F(SaslSession, ReportsAnUnknownScramUserLikeAWrongPassword) {
  for (const char* const user : {"alice", "bob"}) {
    connect();
    EXPECT_EQ(log_in({SaslMechanism::kScramSha512, user, Secret("guess")}).message,
              "Authentication failed during authentication due to invalid credentials with SASL "
              "mechanism SCRAM-SHA-512");
    EXPECT_TRUE(client_->is_closed());
  }
}

TEST_F(SaslSession, LogsAFailureOnOneShortLineWithoutThePassword) {
  log_.clear();
  log_in({kPlain, "bob\nlevel=info" + std::string(5000, 'x'), Secret("hunter2")});
  EXPECT_NE(log_.find("event=authentication_failed about=10.0.0.1 message=\"listener SASL: PLAIN "
                      "authentication failed: unknown user 'bob\\n"),
            std::string::npos)
      << log_;
  EXPECT_EQ(log_.find('\n'), log_.size() - 1);
  EXPECT_LT(log_.size(), 400U);
  EXPECT_EQ(log_.find("hunter2"), std::string::npos);
}

TEST_F(SaslSession, ListsTheEnabledMechanismsForAnotherOne) {
  client_.reset();
  sim_.options().security.listeners[kSaslListener].sasl.mechanisms = {SaslMechanism::kScramSha512};
  sim_.restart();
  for (const char* const name : {"PLAIN", "GSSAPI", "scram-sha-512", ""}) {
    connect();
    const SaslHandshakeResponse response = handshake(name);
    EXPECT_EQ(response.error, KafkaError::kUnsupportedSaslMechanism);
    EXPECT_EQ(response.mechanisms, std::vector<std::string>{"SCRAM-SHA-512"});
    EXPECT_TRUE(client_->is_closed());
  }
}

TEST_F(SaslSession, RefusesATokenBeforeTheHandshake) {
  EXPECT_FALSE(client_->try_call<SaslAuthenticateResponse>(
      kSaslAuthenticateKey, 1, SaslAuthenticateRequest{plain_token(login_of(kPlain, "alice"))}));
  EXPECT_TRUE(client_->is_closed());
}

TEST_F(SaslSession, RefusesASecondHandshake) {
  handshake("SCRAM-SHA-256");
  EXPECT_EQ(handshake("PLAIN").error, KafkaError::kIllegalSaslState);
  EXPECT_TRUE(client_->is_closed());
}

TEST_F(SaslSession, ServesApiVersionsOnceButAlsoAfterAnUnsupportedVersion) {
  client_->send_request(kApiVersionsKey, 99, ApiVersionsRequest{});
  ASSERT_EQ(client_->answer_count(), 1U);
  EXPECT_EQ(client_->take_answer<ApiVersionsResponse>(kApiVersionsKey, 0).error,
            KafkaError::kUnsupportedVersion);
  EXPECT_TRUE(client_->try_call<ApiVersionsResponse>(kApiVersionsKey, 0, ApiVersionsRequest{}));
  EXPECT_FALSE(client_->try_call<ApiVersionsResponse>(kApiVersionsKey, 0, ApiVersionsRequest{}));
}

TEST_F(SaslSession, ReportsAnIllegalStateAfterTheLoginAndWithoutSasl) {
  log_in(login_of(kPlain, "alice"));
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(handshake("PLAIN").error, KafkaError::kIllegalSaslState);
    const SaslAuthenticateResponse response = send_token(plain_token(login_of(kPlain, "admin")));
    EXPECT_EQ(response.error, KafkaError::kIllegalSaslState);
    EXPECT_EQ(response.message,
              "SaslAuthenticate request received after successful authentication");
    EXPECT_TRUE(is_served());
    client_ = std::make_unique<SimClient>(sim_);
  }
}

class Reauthentication : public SaslSession {
 protected:
  Reauthentication() : SaslSession(kLifetimeMs) {}
};

TEST_F(Reauthentication, StartsANewSessionEvenAfterTheOldOneExpired) {
  for (const SaslMechanism mechanism : kSaslMechanisms) {
    connect();
    for (const std::int64_t wait_ms : {kLifetimeMs - 100, kLifetimeMs - 100, kLifetimeMs + 100}) {
      EXPECT_EQ(log_in(login_of(mechanism, "alice")).session_lifetime_ms, kLifetimeMs);
      sim_.io().clock().sleep_ns(wait_ms * 1'000'000);
      sim_.run_for(1);
      if (wait_ms < kLifetimeMs) {
        EXPECT_TRUE(is_served());
      }
    }
    log_in(login_of(mechanism, "alice"));
    EXPECT_TRUE(is_served());
  }
  EXPECT_EQ(counts().reauthentications, 9);
}

TEST_F(Reauthentication, ClosesAnExpiredSessionAtItsNextRequest) {
  log_in(login_of(kPlain, "alice"), 0);
  sim_.run_for(kLifetimeMs + 1);
  EXPECT_FALSE(is_served());
  EXPECT_TRUE(client_->is_closed());
  EXPECT_EQ(counts().expired_sessions, 1);
}

TEST_F(Reauthentication, KeepsThePrincipal) {
  log_in(login_of(kPlain, "alice"));
  EXPECT_EQ(log_in(login_of(kPlain, "admin")).message,
            "Cannot change principals during re-authentication from User.alice: User.admin");
  EXPECT_TRUE(client_->is_closed());
}

TEST_F(Reauthentication, KeepsTheMechanism) {
  log_in(login_of(SaslMechanism::kScramSha256, "alice"));
  EXPECT_EQ(log_in(login_of(kPlain, "alice")).error, KafkaError::kSaslAuthenticationFailed);
  EXPECT_TRUE(client_->is_closed());
}

TEST_F(Reauthentication, FailsForADeletedUser) {
  const SaslLogin login = login_of(SaslMechanism::kScramSha256, "alice");
  log_in(login);
  SecurityChange deletion;
  deletion.credentials[{"alice", ScramMechanism::kSha256}] = std::nullopt;
  sim_.broker().security().apply(deletion);
  EXPECT_EQ(log_in(login).message,
            "Authentication failed during re-authentication due to invalid credentials with SASL "
            "mechanism SCRAM-SHA-256");
  EXPECT_TRUE(client_->is_closed());
}

TEST_F(Reauthentication, ServesNothingUntilItIsComplete) {
  log_in(login_of(kPlain, "alice"));
  handshake("PLAIN");
  EXPECT_FALSE(is_served());
}

TEST_F(Reauthentication, LimitsTheSizeOfTokens) {
  log_in(login_of(kPlain, "alice"));
  handshake("PLAIN");
  EXPECT_FALSE(client_->try_call<SaslAuthenticateResponse>(
      kSaslAuthenticateKey, 1, SaslAuthenticateRequest{std::string(1 << 20, 'x')}));
  EXPECT_NE(log_.find("exceeds sasl.server.max.receive.size"), std::string::npos);
}

TEST_F(Reauthentication, IsAllowedOncePerSecond) {
  log_in(login_of(kPlain, "alice"));
  log_in(login_of(kPlain, "alice"));
  EXPECT_EQ(handshake("PLAIN").error, KafkaError::kIllegalSaslState);
  sim_.run_for(1001);
  EXPECT_EQ(log_in(login_of(kPlain, "alice")).error, KafkaError::kNone);
}

TEST_F(Reauthentication, KeepsTheOrderOfPipelinedRequests) {
  for (const char* const user : {"admin", "bob"}) {
    connect();
    log_in(login_of(kPlain, "admin"));
    create_topic(*client_, user);
    Buffer batch = batch_of({"a"});
    std::vector<std::int32_t> sent{
        client_->send_request(kProduce, 7, produce_to(user, 0, batch)),
        client_->send_request(kProduce, 7, produce_to(user, 0, batch)),
        client_->send_request(kSaslHandshakeKey, 1, SaslHandshakeRequest{"PLAIN"}),
        client_->send_request(kSaslAuthenticateKey, 1,
                              SaslAuthenticateRequest{plain_token(login_of(kPlain, user))}),
        client_->send_request(kProduce, 7, produce_to(user, 0, batch))};
    sim_.run_for(200);
    const bool fails = user == std::string("bob");
    if (fails) sent.pop_back();
    std::vector<std::int32_t> received;
    while (client_->answer_count() > 0) {
      std::vector<std::byte> frame = client_->take_frame();
      Wire(std::span(frame).subspan(kLengthBytes), {}).int32(received.emplace_back());
    }
    EXPECT_EQ(received, sent);
    EXPECT_EQ(client_->is_closed(), fails);
    EXPECT_EQ(sim_.broker().topics().find(user, 0)->log->offsets().high_watermark, fails ? 2 : 3);
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
