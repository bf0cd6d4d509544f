// The steps of a partition change, in the order in which Kafka's controller takes them.
#include "tools/torture/cluster/controller/election.h"

#include <algorithm>
#include <utility>

namespace oncelog::tools::broker::simulation {
namespace {

void complete_reassignment(ModelPartition& next) {
  if (next.adding.empty() && next.removing.empty()) return;
  if (!without_nodes(next.adding, next.isr).empty()) return;
  if (without_nodes(next.isr, next.removing).empty()) return;
  drop_replicas(next, std::exchange(next.removing, {}));
  next.adding.clear();
}

/// Below the minimum ISR the high watermark cannot advance, so those who leave stay complete.
void update_elr(const ModelPartition& current, ModelPartition& next, const ElectionRules& rules) {
  next.elr.clear();
  if (!rules.has_elr || next.isr.size() >= std::min(rules.min_isr, next.replicas.size())) return;
  for (const NodeId replica : next.replicas) {
    const bool was_complete = has_node(current.isr, replica) || has_node(current.elr, replica);
    if (was_complete && replica != rules.crashed && !has_node(next.isr, replica))
      next.elr.push_back(replica);
  }
}

/// The first of `candidates` that can lead, trying the preferred and the current leader first.
NodeId first_electable(const ModelPartition& next, const NodeIds& candidates,
                       const ElectionRules& rules) {
  NodeIds electable;
  for (std::size_t i = 0; i < next.replicas.size(); ++i) {
    const NodeId replica = next.replicas[i];
    if (has_node(candidates, replica) && rules.can_lead(replica, next.directories[i]))
      electable.push_back(replica);
  }
  if (has_node(electable, rules.preferred)) return rules.preferred;
  if (has_node(electable, next.leader)) return next.leader;
  return electable.empty() ? kNoNode : electable.front();
}

void elect_leader(ModelPartition& next, const ElectionRules& rules) {
  next.leader = first_electable(next, next.isr.empty() ? next.elr : next.isr, rules);
  if (next.leader != kNoNode) {
    if (next.isr.empty()) next.isr = {next.leader};
    std::erase(next.elr, next.leader);
    return;
  }
  if (next.isr.empty() && next.elr.empty())
    next.leader = first_electable(next, next.last_known_leader, rules);
  if (next.leader == kNoNode && rules.allows_unclean)
    next.leader = first_electable(next, next.replicas, rules);
  if (next.leader == kNoNode) return;
  next.isr = {next.leader};
  next.elr.clear();
  next.is_recovering = true;
}

}  // namespace

void drop_replicas(ModelPartition& partition, const NodeIds& dropped) {
  for (std::size_t i = partition.replicas.size(); i-- > 0;) {
    if (has_node(dropped, partition.replicas[i]))
      partition.directories.erase(partition.directories.begin() + static_cast<std::ptrdiff_t>(i));
  }
  partition.replicas = without_nodes(partition.replicas, dropped);
  partition.isr = without_nodes(partition.isr, dropped);
}

ModelPartition resolve_change(const ModelPartition& current, ModelPartition wanted,
                              const ElectionRules& rules) {
  ModelPartition next = std::move(wanted);
  complete_reassignment(next);
  update_elr(current, next, rules);
  elect_leader(next, rules);
  if (!rules.has_elr && next.isr.empty()) next.isr = current.isr;
  if (next.leader != kNoNode) {
    next.last_known_leader.clear();
  } else if (rules.has_elr && current.leader != kNoNode) {
    // Kafka would record a leader that the reassignment has removed, and never elect it.
    const bool is_removed = !has_node(next.replicas, current.leader) && !next.isr.empty();
    next.last_known_leader = {is_removed ? next.isr.front() : current.leader};
  }
  if (next == current) return next;
  ++next.partition_epoch;
  if (next.leader != current.leader || !without_nodes(current.replicas, next.replicas).empty())
    ++next.leader_epoch;
  return next;
}

}  // namespace oncelog::tools::broker::simulation
