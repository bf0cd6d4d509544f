// The names of the SASL mechanisms.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "tools/broker/options/security_options.h"

namespace oncelog::tools::broker {

inline constexpr std::array kSaslMechanisms{SaslMechanism::kPlain, SaslMechanism::kScramSha256,
                                            SaslMechanism::kScramSha512};

constexpr std::string_view mechanism_name(SaslMechanism mechanism) {
  switch (mechanism) {
    case SaslMechanism::kPlain:
      return "PLAIN";
    case SaslMechanism::kScramSha256:
      return "SCRAM-SHA-256";
    case SaslMechanism::kScramSha512:
      return "SCRAM-SHA-512";
  }
  return "UNKNOWN";
}

/// Names are case-sensitive, as in Kafka.
constexpr std::optional<SaslMechanism> find_mechanism(std::string_view name) {
  for (const SaslMechanism mechanism : kSaslMechanisms) {
    if (mechanism_name(mechanism) == name) return mechanism;
  }
  return std::nullopt;
}

}  // namespace oncelog::tools::broker
