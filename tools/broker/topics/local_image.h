// The metadata image of a single node: a cluster of one broker that leads every online partition.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "tools/broker/options/broker_options.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/metadata/cluster_metadata.h"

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
  void set_groups(GroupConfigs groups) { image_.group_configs = std::move(groups); }
  /// Sets the function that is called with the name of each topic that is updated.
  void watch(std::function<void(const std::string&)> watcher) { watcher_ = std::move(watcher); }

 private:
  const std::int32_t node_id_;
  ClusterMetadata image_;
  std::function<void(const std::string&)> watcher_;
};

}  // namespace oncelog::tools::broker
