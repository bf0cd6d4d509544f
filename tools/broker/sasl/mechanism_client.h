// The client's side of PLAIN and SCRAM: tokens in, tokens out.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "tools/broker/options/security_options.h"

namespace oncelog::tools::broker {

/// The parameters that a server chooses for salting the password.
struct ScramSalt {
  std::string salt;
  std::int32_t iterations = 0;
  friend bool operator==(const ScramSalt&, const ScramSalt&) = default;
};

struct SaltedPassword {
  ScramSalt parameters;
  Secret value;
};

/// PLAIN's only token.
std::string plain_token(const SaslLogin& login);

/// One SCRAM exchange. Call the functions in the order of their declarations. The caller salts the
/// password, because that is slow and its result can be reused.
class ScramClient {
 public:
  /// `nonce` comes from `random_scram_text`.
  ScramClient(SaslMechanism mechanism, std::string_view user, std::string nonce);

  std::string first_message() const;
  /// - kInvalidArgument: the message is malformed, its nonce does not extend the client's, or its
  ///   iteration count is outside Kafka's limits.
  Result<ScramSalt> read_server_first(std::string_view message);
  std::string final_message(std::string_view salted_password);
  /// - kInvalidArgument: the server did not prove that it has the user's credential.
  Status read_server_final(std::string_view message) const;

 private:
  SaslMechanism mechanism_;
  std::string nonce_;
  std::string first_bare_;
  std::string final_without_proof_;
  std::string auth_message_;
  std::string server_signature_;  // expected
};

}  // namespace oncelog::tools::broker
