// Maps a transactional id or group id to its partition of an internal topic.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace oncelog {

/// Java's `String.hashCode`, which hashes UTF-16 units. Returns nullopt for invalid UTF-8.
std::optional<std::int32_t> java_hash(std::string_view utf8);

/// The partition that Kafka uses for a transactional id or group id. Returns nullopt for invalid
/// UTF-8. REQUIRES: partitions > 0.
std::optional<std::int32_t> partition_of_name(std::string_view name, std::int32_t partitions);

}  // namespace oncelog
