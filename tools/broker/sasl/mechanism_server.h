// The server's side of PLAIN and SCRAM: tokens in, tokens out.
//
// Unlike Kafka, SCRAM checks `c=` and refuses `m=`, as RFC 5802 requires. It accepts the repeated
// nonce of librdkafka before 2.6.1.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "tools/broker/options/security_options.h"
#include "tools/broker/sasl/scram.h"

namespace oncelog::tools::broker {

struct SaslStep {
  enum class Outcome : std::uint8_t { kFailure, kContinue, kSuccess };

  Outcome outcome = Outcome::kFailure;
  std::string token = {};    ///< for the client, except after a failure
  std::string user = {};     ///< after a success
  std::string message = {};  ///< of a failure, for the client; empty: Kafka's general message
  std::string reason = {};   ///< of a failure, for the log only
};

SaslStep check_plain_token(const SaslOptions& options, std::string_view token);

/// One SCRAM exchange. An unknown user gets a made-up salt, and fails at the same step and with the
/// same message as a wrong password.
class ScramServer {
 public:
  /// Null for an unknown user. The result is used at once.
  using FindUser = std::function<const ScramCredential*(const std::string& name)>;

  /// `nonce` comes from `random_scram_text`. Made-up salts depend only on the user, the mechanism
  /// and `decoy_key`, which unauthenticated clients must not know.
  ScramServer(SaslMechanism mechanism, FindUser find_user, std::string decoy_key,
              std::string nonce);

  /// Every call after a success or a failure fails.
  SaslStep step(std::string_view token);

 private:
  enum class State : std::uint8_t { kClientFirst, kClientFinal, kEnded };

  SaslStep read_first(std::string_view token);
  SaslStep read_final(std::string_view token) const;
  ScramCredential decoy() const;

  SaslMechanism mechanism_;
  FindUser find_user_;
  std::string decoy_key_;
  std::string server_nonce_;
  State state_ = State::kClientFirst;
  std::string user_;
  std::string header_;  // GS2
  std::string client_nonce_;
  std::string first_messages_;  // the beginning of the text that the proof covers
};

}  // namespace oncelog::tools::broker
