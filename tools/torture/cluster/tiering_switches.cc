// Nothing else deletes records of this topic, so each new log start offset comes from a switch.
#include "tools/torture/cluster/tiering_switches.h"

#include <algorithm>

#include "oncelog/remote.h"

namespace oncelog::tools::broker::simulation {

TieringSwitches::TieringSwitches(RunContext& run, Ledger& ledger, ClusterFaults& faults,
                                 SimBucket& bucket)
    : run_(run), ledger_(ledger), faults_(faults), bucket_(bucket) {
  run_.controller().configure_topic(name_.topic, "local.retention.ms", std::nullopt);
  run_.controller().configure_topic(name_.topic, "local.retention.bytes", "3000");
  run_.after(1000, 2500, [this] {
    renew_replica();
    run_.after(50, 400, [this] { toggle(); });
  });
}

/// A new replica starts at the bucket's end, and so lacks most of the leader's local part.
void TieringSwitches::renew_replica() {
  const NodeIds replicas = run_.controller().at(name_).replicas;
  if (run_.controller().reassign(name_, without_nodes(replicas, {run_.any_of(replicas)})))
    run_.after(20, 50, [this, replicas] { run_.controller().reassign(name_, replicas); });
}

void TieringSwitches::toggle() {
  if (run_.is_calm()) return;
  is_on_ = !is_on_;
  const char* const kind = is_on_ ? "tiering_turned_on" : "tiering_turned_off";
  run_.trace().line("fault: {}", kind);
  ++run_.findings().faults[kind];
  run_.controller().configure_topic(name_.topic, "remote.log.delete.on.disable", "true");
  run_.controller().configure_topic(name_.topic, "remote.storage.enable",
                                    is_on_ ? "true" : "false");
  run_.after(0, run_.random().percent(30) ? 10 : 600, [this] {
    if (!run_.is_calm() && faults_.replace_leader(name_)) run_.note("elections_after_a_switch");
  });
  run_.after(0, run_.random().percent(25) ? 400 : 4000, [this] { toggle(); });
}

void TieringSwitches::inspect(NodeId node) {
  const std::shared_ptr<Log> log = run_.cluster().log(node, name_);
  if (!log) return;
  const ModelPartition& partition = run_.controller().at(name_);
  if (partition.is_recovering) deciders_.insert(partition.leader);
  const LogOffsets offsets = log->offsets();
  if (offsets.log_start > ledger_.of(name_).deletion_bound)
    check_new_start(node, offsets.log_start);
  if (log->remote_state().manifest) tiered_logs_[node] = log;
  uploaded_end_ = std::max(uploaded_end_, offsets.remote_end);
}

void TieringSwitches::check_new_start(NodeId node, Offset start) {
  run_.check(Invariant::kAcknowledgedLost, start <= uploaded_end_, [&] {
    return text("broker {} starts {} at {}, but uploads ended at {}", node, to_string(name_), start,
                uploaded_end_);
  });
  ledger_.allow_deletion(name_, start);
  if (deciders_.contains(node)) return;
  for (const NodeId other : run_.controller().at(name_).isr) {
    const std::shared_ptr<Log> log = run_.cluster().log(other, name_);
    if (!log || log->offsets().log_end < start) continue;
    const Offset kept = log->offsets().local_start;
    run_.check(Invariant::kAcknowledgedLost, start <= kept, [&] {
      return text("broker {} starts {} at {}, but broker {} has it on disk from {}", node,
                  to_string(name_), start, other, kept);
    });
  }
}

std::string TieringSwitches::unfinished() {
  const ModelPartition& partition = run_.controller().at(name_);
  for (const NodeId node : partition.replicas) {
    const std::shared_ptr<Log> log = run_.cluster().log(node, name_);
    if (!log || log->options().remote_storage_enable != is_on_ ||
        log->options().remote_copy_disable)
      return text("broker {} has not switched the tiered storage of {}", node, to_string(name_));
    if (is_on_ || node != partition.leader || tiered_logs_[node].lock() != log) continue;
    const Result<RemoteManifest> manifest = read_remote_manifest(bucket_, {name_, log->topic_id()});
    if (manifest.ok() && !manifest->segments.empty())
      return text("broker {} has not deleted the objects of {}", node, to_string(name_));
  }
  return {};
}

}  // namespace oncelog::tools::broker::simulation
