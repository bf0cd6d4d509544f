// The metadata image of a single node: a cluster of one broker that leads every online partition.
#pragma once

#include <cstdint>
#include <string>

#include "tools/broker/options/broker_options.h"
#include "tools/broker/topics/topics.h"
#include "tools/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// The name of the endpoint for listeners that have none. No member registers this name.
inline constexpr const char* kAnyListener = "";

/// THREADS  the loop's.
class LocalImage {
 public:
  explicit LocalImage(const BrokerOptions& options);

  const ClusterMetadata& get() const { return image_; }
  /// Copies the state of one topic from `topics`, or removes the topic if it is not there.
  void update(const Topics& topics, const std::string& name);
  void update_all(const Topics& topics);

 private:
  const std::int32_t node_id_;
  ClusterMetadata image_;
};

}  // namespace oncelog::tools::broker
