// Whether a cluster member runs coordinators, which depends on the cluster's features.
#pragma once

#include <cstdint>
#include <string_view>

#include "oncelog/result.h"

#include "tools/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

enum class CoordinationMode : std::uint8_t {
  /// Replicates the internal topics, and coordinates the partitions of them that it leads.
  kFull,
  /// The cluster has group protocols that oncelog lacks. The broker never fetches or leads an
  /// internal topic, and may therefore declare group.version and streams.version 1.
  kDataOnly,
};
/// "full" or "data-only".
std::string_view to_string(CoordinationMode mode) noexcept;

/// Chooses the mode for this run of the broker, and logs it. Call it before registering.
/// Errors, with the commands that resolve them:
/// - kUnsupported: the mode would be data-only, but an internal topic does not exist yet. The
///   controller could place it on this broker, where nobody would coordinate it.
Result<CoordinationMode> choose_mode(const ClusterMetadata& image);

}  // namespace oncelog::tools::broker
