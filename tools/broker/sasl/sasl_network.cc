// Holding a link's requests back until its connection has logged in.
#include "tools/broker/sasl/sasl_network.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/broker/protocol/messages/sasl.h"
#include "tools/broker/requests/peer.h"
#include "tools/broker/sasl/mechanism.h"
#include "tools/broker/sasl/scram.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

// Kafka has accepted these versions since 2.2, so the login needs no ApiVersions request.
constexpr ApiRange kLoginHandshakeApi{kSaslHandshakeKey, 1, 1, 2};
constexpr ApiRange kLoginAuthenticateApi{kSaslAuthenticateKey, 1, 1, 2};

std::string handshake_failure(const SaslHandshakeResponse& response) {
  if (response.error == KafkaError::kIllegalSaslState) return "the listener does not use SASL";
  std::string enabled;
  for (const std::string& name : response.mechanisms)
    enabled += (enabled.empty() ? "" : ",") + name;
  return text("{}; the listener enables {}", error_name(response.error), quote_peer_text(enabled));
}

}  // namespace

class SaslNetwork::SaslLink final : public Link {
 public:
  SaslLink(SaslNetwork& network, Endpoint endpoint)
      : network_(network),
        endpoint_(std::move(endpoint)),
        inner_(network.inner_->link(endpoint_)),
        renewal_(network.loop_) {}

  void exchange(Encoded request, std::int64_t timeout_ms, Done done) override {
    waiting_.push_back({std::move(request), timeout_ms, std::move(done)});
    advance();
  }
  bool has_connection() const override { return inner_->has_connection(); }

 private:
  enum class State : std::uint8_t { kLoggedOut, kLoggingIn, kLoggedIn, kExpiring };
  struct Waiting {
    Encoded request;
    std::int64_t timeout_ms = 0;
    Done done;
  };

  /// Runs no callback.
  void advance() {
    if (waiting_.empty() || state_ == State::kLoggingIn) return;
    if (state_ == State::kLoggedIn && inner_->has_connection()) return send_waiting();
    if (!sent_.empty()) return;  // their responses or failures come first
    if (state_ == State::kExpiring) disconnect();
    log_in();
  }

  void send_waiting() {
    for (Waiting& next : std::exchange(waiting_, {})) {
      sent_.push_back(std::move(next.done));
      inner_->exchange(
          std::move(next.request), next.timeout_ms,
          guard(attempt_, [this](Result<ResponseFrame> frame) { received(std::move(frame)); }));
    }
  }

  void received(Result<ResponseFrame> frame) {
    ONCELOG_ASSERT(!frame.ok() || !sent_.empty());
    if (!frame.ok()) return fail(frame.error());
    const Done done = std::move(sent_.front());
    sent_.pop_front();
    advance();
    done(std::move(frame));
  }

  /// Sends one request of the login. REQUIRES: a request is waiting.
  template <class Response, class Request>
  void call(ApiRange api, Request request, void (SaslLink::*then)(const Response&)) {
    ONCELOG_ASSERT(!waiting_.empty());
    const auto done = guard(attempt_, [this, then](Result<Received<Response>> response) {
      if (response.ok()) return (this->*then)(response->body);
      if (response.error().code == ErrorCode::kIo) return fail(response.error());
      refused(response.error().message);
    });
    transmit_call(*inner_,
                  make_call<Response>(api, std::move(request), waiting_.front().timeout_ms, done),
                  api.highest, ++correlation_);
  }
  void send_token(std::string token, void (SaslLink::*then)(const SaslAuthenticateResponse&)) {
    call(kLoginAuthenticateApi, SaslAuthenticateRequest{std::move(token)}, then);
  }

  void log_in() {
    state_ = State::kLoggingIn;
    correlation_ = 0;
    renewal_.cancel();
    call(kLoginHandshakeApi,
         SaslHandshakeRequest{std::string(mechanism_name(network_.login_.mechanism))},
         &SaslLink::on_handshake);
  }

  void on_handshake(const SaslHandshakeResponse& response) {
    if (response.error != KafkaError::kNone) return refused(handshake_failure(response));
    const SaslLogin& login = network_.login_;
    if (login.mechanism == SaslMechanism::kPlain)
      return send_token(plain_token(login), &SaslLink::on_last_token);
    scram_ = std::make_unique<ScramClient>(login.mechanism, login.user, random_scram_text());
    send_token(scram_->first_message(), &SaslLink::on_server_first);
  }

  void on_server_first(const SaslAuthenticateResponse& response) {
    if (response.error != KafkaError::kNone) return refused(response);
    const Result<ScramSalt> parameters = scram_->read_server_first(response.token);
    if (!parameters.ok()) return refused(parameters.error().message);
    if (network_.salted_password_.parameters == *parameters) return send_proof();
    const auto salted = std::make_shared<SaltedPassword>(SaltedPassword{*parameters, {}});
    network_.loop_.block(
        [salted, login = network_.login_] {
          salted->value =
              Secret(salt_password(login.mechanism, login.password.reveal(),
                                   salted->parameters.salt, salted->parameters.iterations));
        },
        guard(attempt_, [this, salted] {
          if (salted->value.empty()) return refused("OpenSSL cannot salt the password");
          network_.salted_password_ = *salted;
          send_proof();
        }));
  }

  void send_proof() {
    if (!inner_->has_connection()) return refused("the peer closed the connection");
    send_token(scram_->final_message(network_.salted_password_.value.reveal()),
               &SaslLink::on_last_token);
  }

  void on_last_token(const SaslAuthenticateResponse& response) {
    if (response.error != KafkaError::kNone) return refused(response);
    if (const std::unique_ptr<ScramClient> scram = std::move(scram_)) {
      const Status verified = scram->read_server_final(response.token);
      if (!verified.ok()) return refused(verified.error().message);
    }
    state_ = State::kLoggedIn;
    if (response.session_lifetime_ms > 0) {
      // The rest of the session is for requests that are queued behind a long poll.
      constexpr std::int64_t kDayMs = 86'400'000;
      renewal_.start(std::min(response.session_lifetime_ms, kDayMs) * 3 / 4,
                     [this] { state_ = State::kExpiring; });
    }
    send_waiting();
  }

  void refused(const SaslAuthenticateResponse& response) {
    refused(
        text("{}: {}", error_name(response.error), quote_peer_text(response.message.value_or(""))));
  }
  /// May destroy this link.
  void refused(const std::string& reason) {
    const SaslLogin& login = network_.login_;
    const std::string message =
        text("{} login as user {} failed: {}", mechanism_name(login.mechanism),
             quote_peer_text(login.user), reason);
    network_.log_.failed(network_.loop_.now_ms(), format_endpoint(endpoint_), message);
    disconnect();
    fail(make_error(ErrorCode::kIo, message).at(format_endpoint(endpoint_)));
  }

  void disconnect() { inner_ = network_.inner_->link(endpoint_); }

  /// REQUIRES: the connection is closed. May destroy this link.
  void fail(const Error& error) {
    state_ = State::kLoggedOut;
    scram_.reset();
    renewal_.cancel();
    attempt_.restart();
    std::deque<Done> failed = std::exchange(sent_, {});
    for (Waiting& next : std::exchange(waiting_, {}))
      failed.push_back(std::move(next.done));
    const Lifetime::Token attempt = attempt_.token();
    for (const Done& done : failed) {
      if (!attempt.expired()) done(error);
    }
  }

  SaslNetwork& network_;
  const Endpoint endpoint_;
  std::unique_ptr<Link> inner_;
  State state_ = State::kLoggedOut;
  std::deque<Done> sent_;
  std::deque<Waiting> waiting_;
  std::unique_ptr<ScramClient> scram_;  // during a login
  std::int32_t correlation_ = 0;
  ScopedTimer renewal_;
  /// Restarted after a failure.
  Lifetime attempt_;
};

SaslNetwork::SaslNetwork(Loop& loop, std::shared_ptr<Network> inner, SaslLogin login)
    : loop_(loop), inner_(std::move(inner)), login_(std::move(login)) {}

std::unique_ptr<Link> SaslNetwork::link(Endpoint endpoint) {
  return std::make_unique<SaslLink>(*this, std::move(endpoint));
}

}  // namespace oncelog::tools::broker
