// How a KRaft controller completes a change of a partition: reassignment, ELR and leader election.
#pragma once

#include <cstddef>
#include <functional>

#include "tools/torture/cluster/controller/controller_state.h"

namespace oncelog::tools::broker::simulation {

struct ElectionRules {
  std::size_t min_isr = 1;
  bool has_elr = true;
  bool allows_unclean = false;  ///< unclean.leader.election.enable
  NodeId preferred = kNoNode;   ///< replaces a working leader if it is electable
  NodeId crashed = kNoNode;     ///< registered after an unclean shutdown, so it leaves the ELR
  /// Whether a broker is active and has that directory online.
  std::function<bool(NodeId broker, const TopicId& directory)> can_lead = nullptr;
};

/// `wanted` is `current` with other replicas, directories, ISR or recovery state. Returns the state
/// that results, with its epochs, or `current` if nothing changes.
ModelPartition resolve_change(const ModelPartition& current, ModelPartition wanted,
                              const ElectionRules& rules);

/// Removes replicas, together with their directories and their membership of the ISR.
void drop_replicas(ModelPartition& partition, const NodeIds& dropped);

}  // namespace oncelog::tools::broker::simulation
