// Kafka can change whom a TLS listener trusts at run time, and oncelog reads that only from its
// static settings. These checks keep the two equal.
#pragma once

#include <string>

#include "tools/broker/options/security_options.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// kUnsupported if the dynamic setting gives a TLS listener another trust store or ssl.client.auth.
Status check_dynamic_trust(const SecurityOptions& security, const std::string& name,
                           const std::string& value);
/// Checks the dynamic settings that the metadata has for this node.
Status check_stored_trust(const SecurityOptions& security, const ClusterMetadata& image,
                          std::int32_t node_id);

}  // namespace oncelog::tools::broker
