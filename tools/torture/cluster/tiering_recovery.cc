// These faults may replace committed records, which the ledger forbids. So they follow the other
// checks, on a topic of their own.
#include "tools/torture/cluster/tiering_recovery.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/bucket_history.h"

#include "tools/broker/replication/replica.h"
#include "tools/torture/cluster/lost_future.h"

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
    run_.controller().create_topic(name_.topic, {replicas_},
                                   {{"remote.storage.enable", "true"},
                                    {"local.retention.bytes", "1"},
                                    {"min.insync.replicas", "1"}});
    if (await_stable() && append_and_upload() && inject()) verify();
    cluster_.on_event(nullptr);
    faults_.keep_down({});
    bucket_faults_.end();
  }

 private:
  bool inject() {
    const std::int64_t way = run_.between(0, 4);
    if (way < 2) return elect_crashed_replica();
    return way == 2 ? lose_bucket() : fork_history();
  }

  /// A crashed replica is elected uncleanly while tiering is being turned off.
  bool elect_crashed_replica() {
    count("crashed_leader_in_switch");
    const NodeId node = run_.any_of(replicas_);
    Offset kept_start = log(node)->offsets().local_start;
    Offset kept_end = log(node)->offsets().log_end;
    if (!take_down({node}) || !append_and_upload()) return false;
    const bool is_bucket_lost = run_.random().percent(30);
    if (!is_bucket_lost) kept_end = uploaded_end_;
    if (!is_bucket_lost) kept_start = uploaded_end_;
    const NodeIds others = without_nodes(replicas_, {node});
    for (const NodeId other : others)
      kept_start = std::min(kept_start, log(other)->offsets().local_start);
    turn_off();
    cluster_.run_for(run_.between(0, 500));
    if (!take_down(replicas_)) return false;
    faults_.keep_down(others);
    if (run_.random().percent(40)) bucket_faults_.inject_any();
    if (is_bucket_lost) bucket_faults_.begin_outage();
    if (!await("a restart", [&] { return !is_fenced(node); })) return false;
    ElectionRules rules = run_.controller().rules_for(name_);
    rules.allows_unclean = true;
    run_.controller().change_partition(name_, run_.controller().at(name_), rules);
    run_.controller().commit();
    if (!await_leader()) return false;
    const LogOffsets offsets = log(node)->offsets();
    const bool has_all = offsets.log_start == 0 && offsets.log_end >= kept_end;
    run_.check(Invariant::kAcknowledgedLost, has_all, [&] {
      return text("broker {} leads {} with offsets {} to {}, but 0 to {} exist", node,
                  to_string(name_), offsets.log_start, offsets.log_end, kept_end);
    });
    has_given_up_uploads_ = offsets.log_end < uploaded_end_;
    values_.erase(values_.lower_bound(offsets.log_end), values_.end());
    if (!has_all || !append(run_.between(1, 3))) return false;
    if (!is_bucket_lost || run_.random().percent(50)) bucket_faults_.end();
    faults_.keep_down({});
    return finish_switch(kept_start, is_bucket_lost);
  }

  /// The bucket is lost before or during the switch.
  bool lose_bucket() {
    count("bucket_lost_in_switch");
    Offset lowest = kUnlimited;
    for (const NodeId node : replicas_)
      lowest = std::min(lowest, log(node)->offsets().local_start);
    turn_off();
    if (run_.random().percent(50)) cluster_.run_for(run_.between(0, 600));
    bucket_faults_.begin_outage();
    return finish_switch(lowest, true);
  }

  /// The replicas start from snapshots during an outage, and append at uploaded offsets.
  bool fork_history() {
    count("forked_history");
    bucket_faults_.begin_outage();
    if (!take_down(replicas_)) return false;
    faults_.keep_down({});
    if (!await("an election", [this] { return leader() != kNoNode; })) return false;
    // After an unclean election the leader waits for the bucket, and so cannot fork.
    if (run_.controller().at(name_).is_recovering) {
      bucket_faults_.end();
      return await_stable();
    }
    if (!await_stable()) return false;
    const Offset fork = leading_log()->offsets().log_end;
    const LostFuture future{.epoch = leading_log()->leader_epoch(),
                            .batches = static_cast<int>(run_.between(1, 4)),
                            .begins_switch = run_.random().percent(50)};
    bucket_faults_.end();
    if (!succeeds(upload_lost_future(cluster_.machine(leader()), name_, future).status()))
      return false;
    bucket_faults_.begin_outage();
    if (!append(run_.between(0, 2))) return false;
    const bool has_election =
        run_.random().percent(60) &&
        run_.controller().move_leader(name_, run_.any_of(without_nodes(replicas_, {leader()})));
    if (!await_stable() || !append(run_.between(1, 4))) return false;
    while (values_.rbegin()->first >= fork)
      set_aside_.push_back(values_.extract(values_.rbegin()->first).mapped());
    for (int i = 0; i < future.batches; ++i)
      values_[fork + i] = "future";
    bucket_faults_.end();
    if (future.begins_switch && has_election && !adopt_everywhere()) return false;
    if (run_.random().percent(50))
      cluster_.machine(run_.any_of(replicas_))
          .crash_soon(run_.random().below(150), Crash::kPowerLoss);
    const auto has_history = [this](NodeId node) { return records_of(node) == values_; };
    if (!await("the bucket's history", [&] { return std::ranges::all_of(replicas_, has_history); }))
      return false;
    for (const NodeId node : replicas_)
      cluster_.machine(node).cancel_crash();
    return await_stable() && append_and_upload();
  }

  /// Runs `oncelog remote adopt` on each replica, and repeats it after a power loss.
  bool adopt_everywhere() {
    count("bucket_history_adopted");
    std::map<NodeId, std::string> directories;
    for (const NodeId node : replicas_)
      directories[node] = log(node)->directory();
    if (!take_down(replicas_)) return false;
    for (const auto& [node, directory] : directories) {
      BrokerMachine& machine = cluster_.machine(node);
      for (bool is_done = false; !is_done; machine.crash(Crash::kPowerLoss)) {
        SimIo io(std::shared_ptr<SimDisk>(&machine.disk(), [](SimDisk*) {}));
        const auto found = find_bucket_contradiction(io.files(), directory, bucket_);
        if (!succeeds(found.status())) return false;
        if (run_.random().percent(40)) io.crash_at(io.operation_count() + run_.random().below(3));
        is_done = !found->has_value() || adopt_bucket_history(io.files(), directory).ok();
      }
    }
    faults_.keep_down({});
    return true;
  }

  /// With `deletes`, the operator deletes the records that `tiering_paused` names.
  bool finish_switch(Offset kept_start, bool deletes) {
    const auto is_untiered = [this](NodeId node) {
      return log(node) && !log(node)->remote_state().manifest;
    };
    const auto has_ended = [&] {
      const std::shared_ptr<Log> open = leading_log();
      if (deletes && open && open->offsets().log_start < named_start_)
        open->delete_records(named_start_, [](const Result<Offset>&) {});
      return std::ranges::all_of(replicas_, is_untiered);
    };
    if (!await("the end of the switch", has_ended) || !await_stable()) return false;
    if (deletes) kept_start = std::max(kept_start, std::min(named_start_, uploaded_end_));
    values_.erase(values_.begin(), values_.lower_bound(kept_start));
    bucket_faults_.end();
    const auto is_segment = [this](const std::string& key) {
      return key.starts_with(name_.topic) && key.ends_with(".log");
    };
    return await("an empty bucket", [&] {
      return are_objects_kept_ || std::ranges::none_of(bucket_.keys(), is_segment);
    });
  }

  void verify() {
    std::string strays;
    for (const NodeId node : replicas_) {
      run_.check(Invariant::kAcknowledgedLost, std::ranges::includes(records_of(node), values_),
                 [&] { return text("broker {} lacks records of {}", node, to_string(name_)); });
      for (const std::string& path : cluster_.machine(node).files()) {
        if (path.find("-stray/") == std::string::npos) continue;
        const std::vector<std::byte> bytes = cluster_.machine(node).disk().read_file(path).value();
        strays.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
      }
    }
    for (const std::string& value : set_aside_) {
      run_.check(Invariant::kAcknowledgedLost, strays.find(value) != std::string::npos,
                 [&] { return text("{} of {} is in no file", value, to_string(name_)); });
    }
  }

  /// Each replica rolls at other offsets, so local retention gives it another local start.
  bool append(std::int64_t records) {
    for (; records > 0; --records) {
      if (!await_leader()) return false;
      const std::shared_ptr<Log> open = leading_log();
      const Offset offset = open->offsets().log_end;
      const std::string& value = values_[offset] = text("<record {}>", cluster_.steps());
      RecordBatchBuilder builder;
      builder.add({.timestamp_ms = cluster_.loop().now_ms(), .value = value});
      if (!succeeds(open->append(std::move(builder).finish()).status()) ||
          !await("a commit", [&] { return open->offsets().high_watermark > offset; }))
        return false;
      for (const NodeId node : replicas_) {
        if (log(node) && run_.random().percent(35) && !succeeds(log(node)->roll().status()))
          return false;
      }
    }
    return true;
  }

  bool append_and_upload() {
    if (!append(run_.between(3, 6))) return false;
    const std::shared_ptr<Log> open = leading_log();
    const Offset end = open->offsets().log_end;
    if (!succeeds(open->roll().status()) || !append(1) ||
        !await("an upload", [&] { return open->offsets().local_start >= end; }))
      return false;
    cluster_.run_for(2000);
    uploaded_end_ = open->offsets().remote_end;
    return true;
  }

  std::map<Offset, std::string> records_of(NodeId node) {
    std::map<Offset, std::string> found;
    const std::shared_ptr<Log> open = log(node);
    FetchBuffer buffer;
    for (Offset offset = open ? open->offsets().log_start : 0; open;) {
      const auto page = open->fetch({.offset = offset, .isolation = Isolation::kLogEnd}, buffer);
      if (!page.ok() || page->next_offset <= offset) break;
      for (const RecordBatchView& batch : page->batches()) {
        const Records read = read_records(batch).value();
        if (const OptionalBytes& value = read.records.at(0).value) {
          found[batch.header().base_offset].assign(reinterpret_cast<const char*>(value->data()),
                                                   value->size());
        }
      }
      offset = page->next_offset;
    }
    return found;
  }

  void read_event(std::string_view event) {
    constexpr std::string_view kBefore = "before offset ";
    const auto has = [event](std::string_view part) {
      return event.find(part) != std::string::npos;
    };
    if (has("the objects are kept") && has(name_.topic)) {
      are_objects_kept_ = run_.check(Invariant::kTieringStuck, has_given_up_uploads_, [&] {
        return text("{} keeps its objects, although no upload was given up", to_string(name_));
      });
    }
    if (!has("tiering_paused") || !has(name_.topic) || !has(kBefore)) return;
    event.remove_prefix(event.find(kBefore) + kBefore.size());
    std::from_chars(event.data(), event.data() + event.size(), named_start_);
  }

  void turn_off() {
    run_.controller().configure_topic(name_.topic, "remote.log.delete.on.disable", "true");
    run_.controller().configure_topic(name_.topic, "remote.storage.enable", "false");
  }

  bool take_down(const NodeIds& nodes) {
    faults_.keep_down(nodes);
    for (const NodeId node : nodes)
      cluster_.machine(node).crash(run_.random().percent(50) ? Crash::kKill : Crash::kPowerLoss);
    return await("the fencing", [&] {
      return std::ranges::all_of(nodes, [this](NodeId node) { return is_fenced(node); });
    });
  }

  /// The limit allows for each replica's backoff after an outage of the bucket.
  bool await(std::string_view what, const std::function<bool()>& is_done) {
    const std::int64_t end_ms = cluster_.elapsed_ms() + 90'000;
    while (!is_done() && cluster_.elapsed_ms() < end_ms) {
      if (!cluster_.run_for(100)) break;
    }
    return run_.check(Invariant::kTieringStuck, is_done(),
                      [&] { return text("{} waits for {}", to_string(name_), what); });
  }
  bool await_leader() {
    return await("a leader", [this] { return leading_log() != nullptr; });
  }
  bool await_stable() {
    return await("a stable cluster",
                 [this] { return cluster_.instability().empty() && leading_log(); });
  }
  bool succeeds(const Status& status) {
    return run_.check(Invariant::kUnexpectedError, status.ok(),
                      [&] { return to_string(status.error()); });
  }
  void count(std::string_view kind) {
    run_.trace().line("fault: {}", kind);
    ++run_.findings().faults[kind];
  }
  bool is_fenced(NodeId node) { return run_.controller().state().brokers.at(node).is_fenced; }
  NodeId leader() { return run_.controller().leader_of(name_); }
  std::shared_ptr<Log> log(NodeId node) { return cluster_.log(node, name_); }
  /// Null until the leader has started its epoch.
  std::shared_ptr<Log> leading_log() {
    std::shared_ptr<Log> open = leader() == kNoNode ? nullptr : log(leader());
    if (!open) return nullptr;
    const auto partition = cluster_.machine(leader()).broker()->topics().find(name_.topic, 0);
    const LeaderEpoch epoch = run_.controller().at(name_).leader_epoch;
    return partition->replica->check_leader(epoch) == KafkaError::kNone ? open : nullptr;
  }

  RunContext& run_;
  ClusterFaults& faults_;
  SimBucket& bucket_;
  BucketFaults& bucket_faults_;
  SimCluster& cluster_ = run_.cluster();
  const TopicPartition name_{"vault", 0};
  const NodeIds replicas_{1, 2, 3};
  std::map<Offset, std::string> values_;  // every replica must serve these at the end
  std::vector<std::string> set_aside_;
  Offset uploaded_end_ = 0;
  bool has_given_up_uploads_ = false;  // so the bucket may have the last copy of records
  bool are_objects_kept_ = false;
  Offset named_start_ = 0;  // by the last `tiering_paused`
};

}  // namespace

void run_tiering_recovery(RunContext& run, ClusterFaults& faults, SimBucket& bucket,
                          BucketFaults& bucket_faults) {
  TieringRecovery(run, faults, bucket, bucket_faults).run();
}

}  // namespace oncelog::tools::broker::simulation
