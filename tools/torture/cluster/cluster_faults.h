// Injects the faults of one seed, ends each after a while, and restarts brokers that are down.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/torture/cluster/run_context.h"

namespace oncelog::tools::broker::simulation {

class ClusterFaults {
 public:
  /// A fault that another part of the run provides. `inject` returns whether it was possible.
  struct Kind {
    std::string_view name;
    std::uint32_t weight = 1;
    std::function<bool()> inject;
  };

  /// With `has_version_1`, some producers use transaction version 1.
  ClusterFaults(RunContext& run, bool has_version_1);
  ClusterFaults(const ClusterFaults&) = delete;
  ClusterFaults& operator=(const ClusterFaults&) = delete;
  ~ClusterFaults() = default;

  /// Selects some of its own kinds and of `others`, and injects them until the run is calm.
  void begin(std::vector<Kind> others, std::int64_t interval_ms_max, std::string_view favoured);
  /// Damages the files of one broker within `ms`: while it runs, while it is down, or during a
  /// crash of all brokers. Its disk has no other fault, and no other disk is wiped. `damaged`
  /// receives the replica.
  void plan_damage(std::int64_t ms, std::function<void(const TopicPartition&)> damaged);
  /// Ends all faults at once. REQUIRES: the run is calm.
  void end();
  /// Has another member of the ISR elected, in a random way. False if there is none.
  bool replace_leader(const TopicPartition& name);
  /// Leaves the broker no free space for a while.
  bool fill_disk(NodeId node);
  /// These brokers are not restarted until the next call.
  void keep_down(const NodeIds& nodes) { kept_down_ = nodes; }
  /// Records a violation for each problem of the cluster that a disk fault does not explain.
  void review_problems();

 private:
  struct Host {
    bool is_restart_planned = false;
    bool wants_wipe = false;
    bool was_wiped = false;
    bool wants_damage = false;
    bool is_full = false;
    std::uint64_t start_with_disk_fault = 0;  // the latest one
    bool has_started_full = false;
    std::string corrupt_directory = {};  // a close rightly fails if it has to reload this log
  };

  std::vector<Kind> machine_kinds();
  std::vector<Kind> network_kinds();
  std::vector<Kind> controller_kinds();
  void inject_next(std::int64_t interval_ms_max);
  void count(std::string_view name) { ++run_.findings().faults[name]; }
  void undo_later(Loop::Task undo) { run_.after(50, 2000, std::move(undo)); }
  NodeId choose_broker();
  Fate filter(const Packet& packet);

  bool crash(NodeId node, Crash how);
  bool crash_all();
  bool pause(NodeId node);
  void free_disk(NodeId node);
  bool refuse_writes(NodeId node);
  bool fail_directory(NodeId node);
  bool slow_disk(NodeId node);
  bool stall_disk(NodeId node);
  bool isolate(NodeId node);
  bool block(const NodeIds& senders, const NodeIds& receivers, bool both_ways);
  bool degrade_network(const NetworkConditions& conditions);
  bool reassign();
  void start_damage();
  void damage_victim();

  void supervise();
  void restart(NodeId node);
  void revive_offline_directory(NodeId node);
  bool is_wipe_safe(NodeId node);

  RunContext& run_;
  const bool has_version_1_;
  std::vector<Kind> kinds_;  // each as often as its weight
  std::string favoured_;
  std::map<NodeId, Host> hosts_;
  NodeIds kept_down_;
  std::function<void(const TopicPartition&)> damaged_;
  std::uint32_t lost_isr_response_percent_ = 0;
  std::size_t problems_reviewed_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
