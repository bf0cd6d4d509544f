// What the controller has recorded about a partition and the brokers: the input of the rules.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "oncelog/types.h"

namespace oncelog::tools::broker {

inline constexpr std::int64_t kUnknownBrokerEpoch = -1;

inline bool has_node(const std::vector<std::int32_t>& nodes, std::int32_t node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

struct PartitionState {
  std::int32_t leader = -1;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::int32_t partition_epoch = -1;
  std::vector<std::int32_t> replicas = {};
  std::vector<std::int32_t> isr = {};
  bool is_recovering = false;  ///< the leader was elected uncleanly, and has not yet confirmed
  std::int32_t min_isr = 1;    ///< min.insync.replicas, which may exceed the number of replicas
  std::vector<std::int32_t> eligible_leaders = {};  ///< electable once the ISR is empty
  std::vector<std::int32_t> withdrawn =
      {};  ///< not electable, because their directory counts as lost
  bool allows_unclean_election = false;
  bool may_have_gaps = true;  ///< the topic is compacted, or may have been
  bool ends_tiering = false;  ///< the topic is not tiered, and allows deleting uploaded records
};

struct BrokerState {
  std::int64_t epoch = kUnknownBrokerEpoch;
  bool is_fenced = true;
  bool is_stopping = false;  ///< in controlled shutdown
  bool searches_duplicates = false;
};
/// The registered brokers, by node id.
using BrokerStates = std::map<std::int32_t, BrokerState>;

/// Whether the controller could elect the broker, or add it to an ISR.
inline bool is_live(const BrokerStates& brokers, std::int32_t node) {
  const auto found = brokers.find(node);
  return found != brokers.end() && !found->second.is_fenced && !found->second.is_stopping;
}

}  // namespace oncelog::tools::broker
