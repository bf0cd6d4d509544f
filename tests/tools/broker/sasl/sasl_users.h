// A SASL listener and its users, for tests and the fuzzer. The password of NAME is "NAME-secret".
#pragma once

#include <map>
#include <string>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/sasl/mechanism.h"
#include "tools/broker/sasl/scram.h"

namespace oncelog::tools::broker {

inline constexpr const char* kSaslListener = "SASL";
inline constexpr const char* kTestSalt = "salt";

inline SaslLogin login_of(SaslMechanism mechanism, const std::string& user) {
  return {mechanism, user, Secret(user + "-secret")};
}

/// With `kTestSalt` and the minimum of iterations. Each is computed once.
inline const std::string& salted_password_of(const SaslLogin& login) {
  static std::map<std::pair<SaslMechanism, std::string>, std::string> known;
  std::string& salted = known[{login.mechanism, login.password.reveal()}];
  if (salted.empty())
    salted =
        salt_password(login.mechanism, login.password.reveal(), kTestSalt, kScramIterationsMin);
  return salted;
}

inline ScramCredential credential_of(const SaslLogin& login) {
  const ScramKeys keys = derive_scram_keys(login.mechanism, salted_password_of(login));
  return {kTestSalt, keys.stored_key, keys.server_key, kScramIterationsMin};
}

/// Enables all mechanisms, with the PLAIN users admin and alice.
inline SaslOptions& add_sasl_listener(BrokerOptions& options) {
  ListenerSecurity& listener = options.security.listeners[kSaslListener];
  listener.protocol = SecurityProtocol::kSaslPlaintext;
  listener.sasl.mechanisms.assign(kSaslMechanisms.begin(), kSaslMechanisms.end());
  for (const char* const user : {"admin", "alice"})
    listener.sasl.plain_users[user] = login_of(SaslMechanism::kPlain, user).password;
  return listener.sasl;
}

/// Gives admin and alice both SCRAM credentials, in memory.
inline void add_scram_users(Broker& broker) {
  SecurityChange change;
  for (const char* const user : {"admin", "alice"}) {
    change.credentials[{user, ScramMechanism::kSha256}] =
        credential_of(login_of(SaslMechanism::kScramSha256, user));
    change.credentials[{user, ScramMechanism::kSha512}] =
        credential_of(login_of(SaslMechanism::kScramSha512, user));
  }
  broker.security().apply(change);
}

}  // namespace oncelog::tools::broker
