// These faults may replace committed records, which the ledger forbids. So they follow the other
// checks, on a topic of their own.
#include "tools/torture/cluster/tiering_recovery.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/bucket_history.h"

#include "tools/torture/cluster/lost_future.h"
#include "tools/torture/cluster/vault.h"
#include "txn/log/remote/manifest.h"

namespace oncelog::tools::broker::simulation {
namespace {

/// Each step returns false after a violation.
class TieringRecovery {
 public:
  TieringRecovery(RunContext& run, ClusterFaults& faults, SimBucket& bucket,
                  BucketFaults& bucket_faults)
      : run_(run), faults_(faults), bucket_(bucket), bucket_faults_(bucket_faults) {}

  void run() {
    cluster_.on_logs_changed([](NodeId) {});
    cluster_.on_event([this](NodeId, std::string_view event) { read_event(event); });
    cluster_.network().intercept([](const Packet& packet) {
      return packet.from == kClientNode ? Fate::kLost : Fate::kDelivered;
    });
    if (vault_.await_stable() && vault_.append_and_upload() && inject()) vault_.verify();
    cluster_.on_event(nullptr);
    faults_.keep_down({});
    bucket_faults_.end();
  }

 private:
  bool inject() {
    const std::int64_t way = run_.between(0, 9);
    if (way < 2) return elect_crashed_replica(false);
    if (way < 5) return elect_crashed_replica(true) && outlive_bucket();
    if (way < 8) return fork_history();
    return way == 8 ? lose_bucket() : lose_objects();
  }

  /// A crashed replica is elected uncleanly while tiering is being turned off.
  bool elect_crashed_replica(bool is_bucket_lost) {
    count("crashed_leader_in_switch");
    const NodeId node = run_.any_of(replicas_);
    Offset kept_start = vault_.log(node)->offsets().local_start;
    Offset kept_end = vault_.log(node)->offsets().log_end;
    if (!vault_.take_down({node}) || !vault_.append_and_upload()) return false;
    if (!is_bucket_lost) kept_start = kept_end = vault_.uploaded_end();
    const NodeIds others = without_nodes(replicas_, {node});
    for (const NodeId other : others)
      kept_start = std::min(kept_start, vault_.log(other)->offsets().local_start);
    turn_off();
    cluster_.run_for(run_.between(0, 500));
    if (!vault_.take_down(replicas_)) return false;
    faults_.keep_down(others);
    if (run_.random().percent(40)) bucket_faults_.inject_any();
    if (is_bucket_lost) bucket_faults_.begin_outage();
    if (!vault_.await("a restart", [&] { return !vault_.is_fenced(node); })) return false;
    ElectionRules rules = run_.controller().rules_for(name_);
    rules.allows_unclean = true;
    run_.controller().change_partition(name_, run_.controller().at(name_), rules);
    run_.controller().commit();
    if (!vault_.await_leader()) return false;
    const LogOffsets offsets = vault_.log(node)->offsets();
    const bool has_all = offsets.log_start == 0 && offsets.log_end >= kept_end;
    run_.check(Invariant::kAcknowledgedLost, has_all, [&] {
      return text("broker {} leads {} with offsets {} to {}, but 0 to {} exist", node,
                  to_string(name_), offsets.log_start, offsets.log_end, kept_end);
    });
    only_in_bucket_ = vault_.release(offsets.log_end, vault_.uploaded_end());
    vault_.release(offsets.log_end, kUnlimited);
    if (!has_all || !vault_.append(run_.between(1, 3))) return false;
    if (!is_bucket_lost || run_.random().percent(50)) bucket_faults_.end();
    faults_.keep_down({});
    return finish_switch(kept_start, is_bucket_lost);
  }

  /// The untiered partition continues, while the bucket has the records that were given up. Then
  /// its start passes the bucket's end, or tiering is turned on again.
  bool outlive_bucket() {
    if (only_in_bucket_.empty()) return true;
    if (!vault_.append(run_.between(0, 8))) return false;
    const Offset end = vault_.leading_log()->offsets().log_end;
    const bool deletes = end >= vault_.uploaded_end() && run_.random().percent(60);
    if (deletes) {
      count("start_passes_kept_objects");
      const Offset start = run_.between(vault_.uploaded_end(), end);
      vault_.leading_log()->delete_records(start, [](const Result<Offset>&) {});
      vault_.release(0, start);
    }
    for (const NodeId node : replicas_) {
      if (!vault_.pass_time(1000) || (run_.random().percent(80) && !elect(node))) return false;
    }
    if (deletes) {
      vault_.require_copies(only_in_bucket_);
      return vault_.pass_time(3000);
    }
    count("tiering_on_with_kept_objects");
    run_.controller().configure_topic(name_.topic, "remote.storage.enable", "true");
    return stay_diverged() && choose_history();
  }

  /// The bucket is lost before or during the switch.
  bool lose_bucket() {
    count("bucket_lost_in_switch");
    Offset lowest = kUnlimited;
    for (const NodeId node : replicas_)
      lowest = std::min(lowest, vault_.log(node)->offsets().local_start);
    const NodeId first_leader = vault_.leader();
    turn_off();
    if (run_.random().percent(50)) {
      cluster_.run_for(run_.between(0, 600));
    } else if (run_.random().percent(50)) {  // just after the leader has withdrawn to be copied
      for (int left = 20; left > 0 && vault_.leader() == first_leader; --left)
        cluster_.run_for(50);
      cluster_.run_for(run_.between(0, 100));
    }
    bucket_faults_.begin_outage();
    return finish_switch(lowest, true);
  }

  /// The bucket loses objects whose records are otherwise only on a broker that is down. That
  /// broker then returns, perhaps to find its replica reassigned.
  bool lose_objects() {
    count("objects_lost_behind_follower");
    const NodeId node = run_.any_of(without_nodes(replicas_, {vault_.leader()}));
    const ValuesByOffset local = vault_.records_of(node, vault_.log(node)->offsets().local_start);
    if (!vault_.take_down({node}) || !vault_.append_and_upload()) return false;
    if (local.empty()) return true;
    const auto manifest = vault_.leading_log()->remote_state().manifest;
    const RemoteSegment* const lost =
        find_remote_segment(*manifest, run_.between(local.begin()->first, local.rbegin()->first));
    bucket_.write(key_of(lost->name + std::string(kBatchesSuffix)), std::nullopt);
    vault_.release(0, lost->end_offset);
    vault_.require_copies(local);
    if (run_.random().percent(40) && !vault_.remove_replica(node)) return false;
    faults_.keep_down({});
    if (run_.random().percent(30)) bucket_faults_.inject_any();
    return vault_.await_stable() && vault_.pass_time(5000) && vault_.await_equal_replicas();
  }

  /// During an outage, the replicas append at offsets that another writer uploads. They have
  /// returned from snapshots, or that writer is their clone.
  bool fork_history() {
    const bool is_clone = run_.random().percent(40);
    count(is_clone ? "clone_forks_history" : "forked_history");
    bucket_faults_.begin_outage();
    if (!is_clone && !vault_.take_down(replicas_)) return false;
    faults_.keep_down({});
    if (!vault_.await("an election", [this] { return vault_.leader() != kNoNode; })) return false;
    // After an unclean election the leader waits for the bucket, and so cannot fork.
    if (run_.controller().at(name_).is_recovering) {
      bucket_faults_.end();
      return vault_.await_stable();
    }
    if (!vault_.await_stable()) return false;
    const Offset fork = vault_.leading_log()->offsets().log_end;
    const LostFuture future{.epoch = vault_.leading_log()->leader_epoch(),
                            .batches = static_cast<int>(run_.between(1, 6)),
                            .begins_switch = run_.random().percent(30)};
    bucket_faults_.end();
    BrokerMachine& source = cluster_.machine(vault_.leader());
    if (!vault_.succeeds(upload_lost_future(source, name_, future).status())) return false;
    for (int i = 0; i < future.batches; ++i)
      only_in_bucket_[fork + i] = "future";
    bucket_faults_.begin_outage();
    if (!vault_.append(run_.between(0, 2))) return false;
    if (run_.random().percent(60) && !elect(run_.any_of(replicas_))) return false;
    if (!vault_.append(run_.between(1, 4))) return false;
    bucket_faults_.end();
    return stay_diverged() && choose_history();
  }

  /// No election or restart may replace the records that differ from the bucket's.
  bool stay_diverged() {
    vault_.set_fork(only_in_bucket_.begin()->first);
    // An idle log reads no manifest, so the leader needs a segment to upload.
    if (!vault_.await_stable() || !vault_.succeeds(vault_.leading_log()->roll().status()) ||
        !vault_.await("the event remote_diverged", [this] { return has_diverged_; }))
      return false;
    for (std::int64_t steps = run_.between(1, 4); steps > 0; --steps) {
      const std::int64_t step = run_.between(0, 3);
      const NodeId node = run_.any_of(replicas_);
      const bool is_ok = step == 0   ? elect(node)
                         : step == 1 ? vault_.append(1)
                                     : vault_.take_down(step == 2 ? NodeIds{node} : replicas_);
      faults_.keep_down({});
      if (!is_ok || !vault_.await_stable() || !vault_.pass_time(1500)) return false;
    }
    return vault_.await_equal_replicas();
  }

  /// Takes one of the guide's two procedures, after which uploads resume.
  bool choose_history() {
    if (run_.random().percent(50)) {
      keep_replicas_history();
    } else if (!adopt_bucket()) {
      return false;
    }
    if (run_.random().percent(50))
      cluster_.machine(run_.any_of(replicas_))
          .crash_soon(run_.random().below(150), Crash::kPowerLoss);
    if (!vault_.await_equal_replicas()) return false;
    for (const NodeId node : replicas_)
      cluster_.machine(node).cancel_crash();
    return vault_.await_stable() && vault_.append_and_upload();
  }

  void keep_replicas_history() {
    count("replicas_history_kept");
    std::shared_ptr<const RemoteManifest> highest;
    for (const NodeId node : replicas_) {
      const auto copy = vault_.log(node)->remote_state().manifest;
      if (!highest || copy->serial > highest->serial) highest = copy;
    }
    bucket_.write(key_of(kManifestObject), encode_manifest(*highest));
  }

  /// Runs `oncelog remote adopt`, and repeats it after a power loss. One follower may be down
  /// meanwhile, and return unmarked.
  bool adopt_bucket() {
    count("bucket_history_adopted");
    std::map<NodeId, std::string> directories;
    for (const NodeId node : replicas_)
      directories[node] = vault_.log(node)->directory();
    NodeIds absent;
    if (run_.random().percent(40)) absent = {without_nodes(replicas_, {vault_.leader()}).front()};
    if (!vault_.take_down(absent) || !vault_.pass_time(500) || !vault_.take_down(replicas_))
      return false;
    for (const NodeId node : without_nodes(replicas_, absent)) {
      BrokerMachine& machine = cluster_.machine(node);
      for (bool is_done = false; !is_done; machine.crash(Crash::kPowerLoss)) {
        SimIo io(std::shared_ptr<SimDisk>(&machine.disk(), [](SimDisk*) {}));
        const auto found = find_bucket_contradiction(io.files(), directories[node], bucket_);
        if (!vault_.succeeds(found.status())) return false;
        if (run_.random().percent(40)) io.crash_at(io.operation_count() + run_.random().below(3));
        is_done = !found->has_value() || adopt_bucket_history(io.files(), directories[node]).ok();
      }
    }
    vault_.set_fork(kUnlimited);
    vault_.require_copies(vault_.release(only_in_bucket_.begin()->first, kUnlimited));
    vault_.require_served(only_in_bucket_);
    faults_.keep_down({});
    return true;
  }

  /// With `deletes`, the operator deletes the records that `tiering_paused` names.
  bool finish_switch(Offset kept_start, bool deletes) {
    const auto is_untiered = [this](NodeId node) {
      return vault_.log(node) && !vault_.log(node)->remote_state().manifest;
    };
    const auto has_ended = [&] {
      const std::shared_ptr<Log> open = vault_.leading_log();
      if (deletes && open && open->offsets().log_start < named_start_)
        open->delete_records(named_start_, [](const Result<Offset>&) {});
      return std::ranges::all_of(replicas_, is_untiered);
    };
    if (!vault_.await("the end of the switch", has_ended) || !vault_.await_stable()) return false;
    if (deletes) kept_start = std::max(kept_start, std::min(named_start_, vault_.uploaded_end()));
    vault_.release(0, kept_start);
    bucket_faults_.end();
    const auto is_segment = [this](const std::string& key) {
      return key.starts_with(name_.topic) && key.ends_with(".log");
    };
    if (!vault_.await("an empty bucket", [&] {
          return are_objects_kept_ || std::ranges::none_of(bucket_.keys(), is_segment);
        }))
      return false;
    return run_.check(
        Invariant::kTieringStuck, !are_objects_kept_ || !only_in_bucket_.empty(), [&] {
          return text("{} keeps its objects, although no upload was given up", to_string(name_));
        });
  }

  bool elect(NodeId node) {
    if (node != vault_.leader()) run_.controller().move_leader(name_, node);
    return vault_.await_stable();
  }

  void read_event(std::string_view event) {
    constexpr std::string_view kBefore = "before offset ";
    const auto has = [event](std::string_view part) { return event.contains(part); };
    if (!has(name_.topic)) return;
    if (has("the objects are kept")) are_objects_kept_ = true;
    if (has("remote_diverged")) has_diverged_ = true;
    if (!has("tiering_paused") || !has(kBefore)) return;
    event.remove_prefix(event.find(kBefore) + kBefore.size());
    std::from_chars(event.data(), event.data() + event.size(), named_start_);
  }

  void turn_off() {
    run_.controller().configure_topic(name_.topic, "remote.log.delete.on.disable", "true");
    run_.controller().configure_topic(name_.topic, "remote.storage.enable", "false");
  }
  std::string key_of(std::string_view object) {
    return text("{}/{}/{}", to_string(name_), vault_.leading_log()->topic_id(), object);
  }
  void count(std::string_view kind) {
    run_.trace().line("fault: {}", kind);
    ++run_.findings().faults[kind];
  }

  RunContext& run_;
  ClusterFaults& faults_;
  SimBucket& bucket_;
  BucketFaults& bucket_faults_;
  SimCluster& cluster_ = run_.cluster();
  Vault vault_{run_, faults_, bucket_};
  const TopicPartition& name_ = vault_.name();
  const NodeIds& replicas_ = vault_.replicas();
  ValuesByOffset only_in_bucket_;  // the replicas have assigned these offsets again
  bool are_objects_kept_ = false;
  bool has_diverged_ = false;
  Offset named_start_ = 0;  // by the last `tiering_paused`
};

}  // namespace

void run_tiering_recovery(RunContext& run, ClusterFaults& faults, SimBucket& bucket,
                          BucketFaults& bucket_faults) {
  TieringRecovery(run, faults, bucket, bucket_faults).run();
}

}  // namespace oncelog::tools::broker::simulation
