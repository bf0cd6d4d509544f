// The effective configuration of a cluster's topics on this broker.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/log_options.h"

#include "tools/broker/options/broker_options.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

DynamicDefaults dynamic_defaults_of(const ClusterMetadata& image, std::int32_t node_id);

/// A topic's overrides take precedence over the dynamic defaults of this broker, those of the
/// cluster, and the static settings, in that order.
class ReplicaConfig {
 public:
  /// `options` outlives this, and has `cluster`.
  explicit ReplicaConfig(const BrokerOptions& options) : options_(options) {}

  /// Reads the dynamic defaults, and returns whether any default changed.
  bool update(const ClusterMetadata& image);

  /// See `topic_log_options`.
  LogOptions log_options(const std::string& name, const ClusterTopic& topic) const;
  std::int32_t min_isr(const ClusterTopic& topic) const;
  bool allows_unclean_election(const ClusterTopic& topic) const;
  /// The metadata has no history, so any topic that sets its own policy may have been compacted.
  bool may_have_gaps(const ClusterTopic& topic) const;

 private:
  const BrokerOptions& options_;
  TopicDefaults defaults_;
};

}  // namespace oncelog::tools::broker
