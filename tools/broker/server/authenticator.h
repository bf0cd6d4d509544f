// The SASL state of one connection: which requests may reach their handlers.
//
// Unlike in Kafka, another request during an exchange closes the connection without
// ILLEGAL_SASL_STATE.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/options/security_options.h"
#include "tools/broker/protocol/messages/sasl.h"
#include "tools/broker/sasl/mechanism_server.h"
#include "tools/broker/server/apis.h"

namespace oncelog::tools::broker {

/// Sees every frame of a connection to a SASL listener first. It handles SaslHandshake and
/// SaslAuthenticate itself, and admits one ApiVersions request before them. Other requests are
/// admitted only between a successful login and the end of its session, and are not even parsed
/// otherwise. With connections.max.reauth.ms, a client can log in again (KIP-368).
///
/// THREADS  the connection's loop.
class Authenticator {
 public:
  enum class Action : std::uint8_t {
    kRefuse,   ///< send `response`, if any, after `delay_refusal`; then close the connection
    kRespond,  ///< send `response`
    kServe,    ///< pass the request to its handler
  };
  struct Verdict {
    Action action = Action::kRefuse;
    Encoded response = {};
  };

  /// `options` belongs to `broker`. Only the destructor may run after `stop`.
  Authenticator(Broker& broker, Loop& loop, const SaslOptions& options, std::string client_host,
                std::string listener);

  /// Empty until the first successful login, and constant from then on.
  const std::string& principal() const { return principal_; }
  /// Whether the next frame is a token without a request header.
  bool expects_raw_token() const { return state_ == State::kTokens && uses_raw_tokens_; }

  /// `frame` has no length prefix. A refusal is logged, and all later frames are refused too.
  Verdict inspect(std::span<std::byte> frame);
  /// Runs `task` after connection.failed.authentication.delay.ms.
  void delay_refusal(Loop::Task task);
  /// Cancels the timers.
  void stop();

 private:
  enum class State : std::uint8_t { kVersions, kHandshake, kTokens, kAuthenticated, kRefused };

  Verdict before_handshake(const RequestHeader& header, Wire& in);
  Verdict after_login(const RequestHeader& header, Wire& in);
  Verdict handshake(const RequestHeader& header, Wire& in);
  Verdict authenticate(const RequestHeader& header, Wire& in);
  Verdict raw_token(std::span<const std::byte> frame);
  SaslStep evaluate(std::string_view token);
  SaslStep complete(SaslStep step);
  Verdict refuse(std::string_view reason, Encoded response = {});
  std::string_view activity() const;

  Broker& broker_;
  const SaslOptions& options_;
  const std::string client_host_;
  const std::string listener_;
  State state_ = State::kVersions;
  bool uses_raw_tokens_ = false;
  std::optional<SaslMechanism> mechanism_;           // of the latest handshake
  std::optional<SaslMechanism> previous_mechanism_;  // of the latest successful login
  std::optional<ScramServer> scram_;                 // during an exchange
  std::string principal_;
  ScopedTimer session_;  // pending until the session expires
  ScopedTimer pause_;    // pending while another re-authentication would be too early
  ScopedTimer refusal_;
};

}  // namespace oncelog::tools::broker
