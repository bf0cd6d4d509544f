// Tells a KIP-848 group whether its topics have changed, without a scan at each heartbeat.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// The hashes equal Kafka's, so a move of the coordinator causes no rebalance. Nothing is computed
/// until a group asks.
///
/// THREADS  one at a time.
class TopicHashes {
 public:
  using Names = std::shared_ptr<const std::vector<std::string>>;

  /// The topic may have been created, deleted, extended or reassigned.
  void invalidate(const std::string& topic);
  void invalidate_all() { are_all_stale_ = true; }

  /// Brings the results of the following functions up to date.
  void refresh(const ClusterMetadata& image);
  /// Positive. Rises with each change of a hash.
  std::uint64_t version() const { return version_; }
  /// Ignores topics that do not exist.
  std::int64_t hash_of(const std::set<std::string>& topics) const;
  /// Of all topics, sorted.
  Names names();

 private:
  std::map<std::string, std::uint64_t> hashes_;
  std::set<std::string> stale_;
  bool are_all_stale_ = true;
  std::uint64_t version_ = 1;
  Names names_;  // null until it is needed
};

}  // namespace oncelog::tools::broker
