// The state of a broker that coordinators, authorization rules and handlers share.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/net/loop.h"
#include "tools/broker/options/broker_options.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/requests/request_metrics.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's.
class Node {
 public:
  Node() = default;
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  virtual ~Node() = default;

  virtual Loop& loop() = 0;
  /// Includes the defaults that depend on the data directories.
  virtual const BrokerOptions& options() const = 0;
  virtual const std::string& cluster_id() const = 0;
  /// The local logs. In a cluster they can lag behind `image`.
  virtual Topics& topics() = 0;
  /// The brokers and topics of the cluster, or of this single node. Valid until the next task.
  virtual const ClusterMetadata& image() const = 0;
  /// The data directories whose failure has reached the loop.
  virtual const std::vector<std::string>& offline_directories() const = 0;
  /// From any thread.
  virtual RequestMetrics& request_metrics() = 0;

  bool is_member() const { return options().cluster.has_value(); }
};

/// Nothing if the broker is unknown or fenced, or lacks that listener.
std::optional<BrokerNode> live_broker(const ClusterMetadata& image, std::int32_t node_id,
                                      const std::string& listener);

}  // namespace oncelog::tools::broker
