// Whether a cluster member coordinates groups, which depends on the cluster's features.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tools/broker/controller_client/features.h"
#include "tools/broker/coordination/coordination.h"
#include "tools/broker/options/coordination_options.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Both modes coordinate transactions.
enum class CoordinationMode : std::uint8_t {
  /// Coordinates the groups of the partitions of __consumer_offsets that it leads.
  kFull,
  /// Java brokers coordinate all groups, because any partition of that topic can get a streams or
  /// share group.
  kDataOnly,
};

/// "full" or "data-only".
std::string_view to_string(CoordinationMode mode) noexcept;

/// Chooses the mode for this run of the broker, and logs it. Call it before registering.
CoordinationMode choose_mode(const ClusterMetadata& image, const CoordinationOptions& options);
bool may_replicate(CoordinationMode mode, std::string_view topic);
/// The internal topics that must be created before the broker registers. Afterwards the controller
/// could place them on it, where they would have no coordinator.
std::vector<KeyType> missing_java_topics(const ClusterMetadata& image,
                                         const CoordinationOptions& options);
std::vector<FeatureRange> features_of(CoordinationMode mode, const ClusterMetadata& image);
/// The step that leads to full mode. `controller` is HOST:PORT.
std::string advice_for_full_mode(const ClusterMetadata& image, const std::string& controller);

}  // namespace oncelog::tools::broker
