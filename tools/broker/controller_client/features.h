// The feature levels that the broker supports, and their comparison with a cluster's.
#pragma once

#include <vector>

#include "oncelog/result.h"

#include "tools/broker/net/network.h"
#include "tools/broker/protocol/messages/controller.h"
#include "tools/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// The ranges to register and to announce in ApiVersions. An absent feature is supported only at
/// level 0. A broker that `coordinates` nothing also supports group.version and streams.version 1,
/// because only group coordinators implement them.
std::vector<FeatureRange> supported_features(bool coordinates);

/// Fails with kUnsupported if a finalized level is outside `supported`. The message names each such
/// feature, and the kafka-features.sh command for `controller` that resolves it.
Status check_features(const ClusterMetadata& image, const std::vector<FeatureRange>& supported,
                      const Endpoint& controller);

}  // namespace oncelog::tools::broker
