// The server's side of a SCRAM password (RFC 5802).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace oncelog::tools {

/// The values are Kafka's ids.
enum class ScramMechanism : std::uint8_t { kUnknown, kSha256, kSha512 };

inline constexpr std::int32_t kScramIterationsMin = 4096;
inline constexpr std::int32_t kScramIterationsMax = 16384;

/// The strings are raw bytes, and must never be logged.
struct ScramCredential {
  std::string salt = {};
  std::string stored_key = {};
  std::string server_key = {};
  std::int32_t iterations = 0;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

/// A user name, without "User:", and a mechanism.
using ScramUser = std::pair<std::string, ScramMechanism>;
using ScramCredentials = std::map<ScramUser, ScramCredential>;

}  // namespace oncelog::tools
