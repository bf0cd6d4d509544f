// Nothing else deletes records of this topic, so each new log start offset comes from a switch.
#include "tools/torture/cluster/tiering_switches.h"

#include <algorithm>
#include <memory>

#include "oncelog/remote.h"

#include "txn/log/remote/manifest.h"

namespace oncelog::tools::broker::simulation {

TieringSwitches::TieringSwitches(RunContext& run, Ledger& ledger, ClusterFaults& faults,
                                 SimBucket& bucket, BucketFaults& bucket_faults)
    : run_(run), ledger_(ledger), faults_(faults), bucket_(bucket), bucket_faults_(bucket_faults) {
  run_.cluster().network().intercept([this](const Packet& packet) {
    const bool is_metadata = packet.from >= kFirstControllerNode && packet.api == api::kFetch;
    return is_metadata && packet.is_response && packet.to == stale_node_ && !run_.is_calm()
               ? Fate::kLost
               : Fate::kDelivered;
  });
  watch_objects();
  run_.controller().configure_topic(name_.topic, "local.retention.ms", std::nullopt);
  run_.controller().configure_topic(name_.topic, "local.retention.bytes", "3000");
  run_.after(1000, 2500, [this] {
    if (run_.random().percent(70)) renew_replica();
    run_.after(50, 400, [this] { toggle(); });
  });
}

/// A new replica starts at the bucket's end, and so lacks most of the leader's local part.
void TieringSwitches::renew_replica() {
  const NodeIds replicas = run_.controller().at(name_).replicas;
  if (run_.controller().reassign(name_, without_nodes(replicas, {run_.any_of(replicas)})))
    run_.after(20, 50, [this, replicas] { run_.controller().reassign(name_, replicas); });
}

void TieringSwitches::flip_setting() {
  is_on_ = !is_on_;
  const char* const kind = is_on_ ? "tiering_turned_on" : "tiering_turned_off";
  run_.trace().line("fault: {}", kind);
  ++run_.findings().faults[kind];
  run_.controller().configure_topic(name_.topic, "remote.log.delete.on.disable", "true");
  run_.controller().configure_topic(name_.topic, "remote.storage.enable",
                                    is_on_ ? "true" : "false");
}

void TieringSwitches::toggle() {
  if (run_.is_calm()) return;
  flip_setting();
  if (!is_on_ && run_.random().percent(40)) return turn_on_behind_leader();
  run_.after(0, run_.random().percent(30) ? 10 : 600, [this] {
    if (!run_.is_calm() && faults_.replace_leader(name_)) run_.note("elections_after_a_switch");
  });
  run_.after(0, run_.random().percent(25) ? 400 : 4000, [this] { toggle(); });
}

/// Lets the switch advance to a random step. The bucket then fails, and tiering returns with a
/// shorter local retention. The leader learns nothing of that, and continues when the bucket is
/// back.
void TieringSwitches::turn_on_behind_leader() {
  if (run_.is_calm()) return;
  const NodeId leader = run_.controller().leader_of(name_);
  const std::shared_ptr<Log> log = leader == kNoNode ? nullptr : run_.cluster().log(leader, name_);
  if (!log || run_.random().below(log->remote_state().manifest ? 200 : 4) > 0)
    return run_.after(5, 5, [this] { turn_on_behind_leader(); });
  ++run_.findings().faults["tiering_on_behind_leader"];
  run_.trace().line("fault: broker {} gets no metadata, and cannot write the manifest", leader);
  stale_node_ = leader;
  bucket_faults_.refuse_manifest_writes(name_, run_.between(200, 1500));
  if (run_.random().percent(30)) bucket_faults_.inject_any();
  run_.after(0, 200, [this] {
    if (run_.is_calm()) return;
    run_.controller().configure_topic(name_.topic, "local.retention.bytes", "1");
    flip_setting();
  });
  run_.after(1000, 3000, [this] {
    stale_node_ = kNoNode;
    run_.after(0, 1000, [this] { toggle(); });
  });
}

/// This is not a request, and so meets no fault.
RemoteManifest TieringSwitches::stored_manifest(const Log& log) const {
  const auto bytes =
      bucket_.read(text("{}/{}/{}", to_string(name_), log.topic_id(), kManifestObject));
  return bytes ? decode_manifest(*bytes).value() : RemoteManifest();
}

/// The bucket must list every record that a replica has deleted from its disk but still serves.
/// A check at the end would not do, because a leader that has the records uploads them again.
void TieringSwitches::watch_objects() {
  run_.after(25, 25, [this] { watch_objects(); });
  for (const NodeId node : run_.controller().at(name_).isr) {
    const std::shared_ptr<Log> log = run_.cluster().log(node, name_);
    const Offset local_start = log ? log->offsets().local_start : 0;
    if (local_start <= std::max<Offset>(ledger_.of(name_).deletion_bound, 0)) continue;
    const Offset end = stored_manifest(*log).end;
    run_.check(Invariant::kAcknowledgedLost, local_start <= end, [&] {
      return text("broker {} has {} on disk from {}, but the bucket's records end at {}", node,
                  to_string(name_), local_start, end);
    });
  }
}

void TieringSwitches::inspect(NodeId node) {
  const std::shared_ptr<Log> log = run_.cluster().log(node, name_);
  if (!log) return;
  const LogOffsets offsets = log->offsets();
  const LogOptions options = log->options();
  if (options.remote_copy_disable || !options.remote_storage_enable)
    given_up_end_ = std::max(
        given_up_end_, std::min(offsets.local_start, lowest_local_start(offsets.local_start)));
  if (offsets.log_start > ledger_.of(name_).deletion_bound)
    check_new_start(node, offsets.log_start);
  uploaded_end_ = std::max(uploaded_end_, offsets.remote_end);
}

/// Of the running members of the ISR whose logs reach `log_end_min`.
Offset TieringSwitches::lowest_local_start(Offset log_end_min) const {
  Offset lowest = kUnlimited;
  for (const NodeId node : run_.controller().at(name_).isr) {
    const std::shared_ptr<Log> log = run_.cluster().log(node, name_);
    if (log && log->offsets().log_end >= log_end_min)
      lowest = std::min(lowest, log->offsets().local_start);
  }
  return lowest;
}

void TieringSwitches::check_new_start(NodeId node, Offset start) {
  run_.check(Invariant::kAcknowledgedLost, start <= uploaded_end_, [&] {
    return text("broker {} starts {} at {}, but uploads ended at {}", node, to_string(name_), start,
                uploaded_end_);
  });
  ledger_.allow_deletion(name_, start);
  run_.check(Invariant::kAcknowledgedLost, start <= given_up_end_, [&] {
    return text("broker {} starts {} at {}, but a disk had it from {}", node, to_string(name_),
                start, given_up_end_);
  });
  // A start that only one broker knows would spread when that broker is next elected.
  const Offset published = stored_manifest(*run_.cluster().log(node, name_)).start;
  run_.check(Invariant::kAcknowledgedLost, start <= published, [&] {
    return text("broker {} starts {} at {}, but the manifest at {}", node, to_string(name_), start,
                published);
  });
}

std::string TieringSwitches::unfinished() {
  const ModelPartition& partition = run_.controller().at(name_);
  for (const NodeId node : partition.replicas) {
    const std::shared_ptr<Log> log = run_.cluster().log(node, name_);
    if (!log || log->options().remote_storage_enable != is_on_ ||
        log->options().remote_copy_disable)
      return text("broker {} has not switched the tiered storage of {}", node, to_string(name_));
    if (is_on_ && log->remote_state().switch_serial > 0)
      return text("broker {} has not resumed the local retention of {}", node, to_string(name_));
    if (is_on_ || node != partition.leader) continue;
    const Result<RemoteManifest> manifest = read_remote_manifest(bucket_, {name_, log->topic_id()});
    if (manifest.ok() && !manifest->segments.empty())
      return text("broker {} has not deleted the objects of {}", node, to_string(name_));
  }
  return {};
}

}  // namespace oncelog::tools::broker::simulation
