// Which partition of an internal topic holds what belongs to a name.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace oncelog {

/// Java's hash of the string: over its UTF-16 units. Nothing when it is no valid UTF-8.
std::optional<std::int32_t> java_hash(std::string_view utf8);

/// The partition that Kafka looks in for a transactional id or a group. Nothing when the name is no
/// valid UTF-8. REQUIRES: partitions > 0.
std::optional<std::int32_t> partition_of_name(std::string_view name, std::int32_t partitions);

}  // namespace oncelog
