// Lets a tiered partition upload only while all its assigned replicas use this broker's bucket.
// Another replica could not catch up once the leader has deleted segments locally.
//
// A paused log stays tiered, so that it can still read and join the history that the bucket has.
// THREADS  the loop's.
#pragma once

#include <map>
#include <string>

#include "oncelog/types.h"

#include "tools/broker/options/broker_options.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class UploadGate {
 public:
  /// The references outlive this.
  UploadGate(const BrokerOptions& options, const ClusterMetadata& image)
      : options_(options), image_(image) {}

  /// Returns whether the partition is tiered and has a replica that prevents uploads. Logs changes.
  bool update(const TopicPartition& name);
  void forget(const TopicPartition& name) { obstacles_.erase(name); }

 private:
  std::string find_obstacle(const TopicPartition& name) const;

  const BrokerOptions& options_;
  const ClusterMetadata& image_;
  std::map<TopicPartition, std::string> obstacles_;  // as they were logged
};

}  // namespace oncelog::tools::broker
