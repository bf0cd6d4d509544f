// What the clients, faults and checks of one seed share.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "storage/sim/random.h"
#include "tools/torture/cluster/findings.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::simulation {

/// The topic of the idempotent producers, from which records are deleted.
inline constexpr const char* kEventsTopic = "events";
/// The topic of the transactional producers.
inline constexpr const char* kOrdersTopic = "orders";
/// A topic that is deleted and created again. Only the acks=1 producer writes to it.
inline constexpr const char* kScratchTopic = "scratch";
/// A topic whose tiered storage is turned off and on, for which intact replicas are copied again.
inline constexpr const char* kArchiveTopic = "archive";

class RunContext {
 public:
  RunContext(SimCluster& cluster, std::uint64_t seed, std::uint64_t random_state)
      : cluster_(cluster), seed_(seed), random_(random_state) {}

  SimCluster& cluster() { return cluster_; }
  ControllerModel& controller() { return cluster_.controller(); }
  const Trace& trace() const { return cluster_.trace(); }
  Findings& findings() { return findings_; }
  sim::Random& random() { return random_; }
  /// Both bounds are included.
  std::int64_t between(std::int64_t low, std::int64_t high) {
    return low +
           static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(high - low + 1)));
  }
  /// REQUIRES: `items` is not empty.
  template <class T>
  T any_of(const std::vector<T>& items) {
    return items[random_.below(items.size())];
  }
  /// Runs `task` after a random time. The cluster must not run once its owner is destroyed.
  void after(std::int64_t low_ms, std::int64_t high_ms, Loop::Task task) {
    cluster_.loop().after(between(low_ms, high_ms), std::move(task));
  }

  /// Once the faults have ended, each client completes one more operation and stops.
  bool is_calm() const { return is_calm_; }
  void set_calm() { is_calm_ = true; }

  /// The one broker whose files are damaged in this run, or kNoNode.
  NodeId victim() const { return victim_; }
  void set_victim(NodeId node) { victim_ = node; }
  /// Whether the broker's replicas may lack records that they have acknowledged.
  bool may_have_lost_records(NodeId node) const { return node == victim_ || has_lost_disks_; }
  void set_disks_lost() { has_lost_disks_ = true; }

  bool is_tiered(const std::string& topic) {
    const auto found = controller().state().topics.find(topic);
    return found != controller().state().topics.end() &&
           found->second.config.contains("remote.storage.enable");
  }
  /// Whether a new leader may not recognize a retry that has left the producer's last five batches.
  bool may_forget_batches() { return !cluster_.older_members().empty() || is_tiered(kEventsTopic); }

  void note(std::string_view event, std::uint64_t count = 1) { findings_.events[event] += count; }
  /// Counts a check. If it fails, records the violation that `describe` returns.
  template <class Describe>
  bool check(Invariant invariant, bool holds, const Describe& describe) {
    findings_.checks.count(invariant);
    if (holds || findings_.has(invariant)) return holds;
    findings_.violations.push_back({seed_, invariant, cluster_.elapsed_ms(), describe()});
    trace().line("VIOLATION {}: {}", to_string(invariant), findings_.violations.back().what);
    return false;
  }

 private:
  SimCluster& cluster_;
  const std::uint64_t seed_;
  sim::Random random_;
  Findings findings_;
  bool is_calm_ = false;
  bool has_lost_disks_ = false;
  NodeId victim_ = kNoNode;
};

}  // namespace oncelog::tools::broker::simulation
