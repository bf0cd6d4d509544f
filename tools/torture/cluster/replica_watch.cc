// The checks that look into the brokers' logs.
#include "tools/torture/cluster/replica_watch.h"

#include <algorithm>

#include "tools/broker/cluster/member.h"
#include "tools/broker/replication/replica.h"
#include "tools/torture/cluster/log_audit.h"

namespace oncelog::tools::broker::simulation {

ReplicaWatch::ReplicaWatch(RunContext& run, Ledger& ledger) : run_(run), ledger_(ledger) {
  run_.controller().on_commit([this](const std::vector<TopicPartition>& changed) {
    for (const TopicPartition& name : changed)
      check_isr(name);
  });
}

void ReplicaWatch::inspect(NodeId node) {
  const std::map<std::string, ModelTopic>& topics = run_.controller().state().topics;
  for (const auto& [name, topic] : run_.cluster().machine(node).broker()->topics().all()) {
    const auto current = topics.find(name);
    if (current == topics.end() || current->second.id != topic.id) continue;
    for (const std::shared_ptr<Partition>& partition : topic.partitions) {
      if (partition->log) inspect_replica(node, *partition->replica);
    }
  }
}

/// Reading the victim's old batches would find the damage in the broker's place.
void ReplicaWatch::inspect_replica(NodeId node, const Replica& replica) {
  if (node == run_.victim()) {
    if (replica.is_leader()) advance(node, replica.log(), ledger_.of(replica.name()).end);
    return;
  }
  run_.check(Invariant::kUnexpectedError,
             !replica.health().is_damaged || replica.name().topic == kArchiveTopic, [&] {
               return text("broker {} takes its intact replica of {} for damaged", node,
                           to_string(replica.name()));
             });
  if (replica.is_leader()) check_epoch_history(node, replica);
  advance(node, replica.log(), 0);
}

/// A follower that is past the leader has batches that the leader has discarded. It cannot tell
/// them from later ones of the same epoch.
void ReplicaWatch::check_epoch_history(NodeId node, const Replica& leader) {
  const LeaderEpoch epoch = leader.leader_epoch();
  const Offset end = leader.log()->offsets().unsynced_end;
  const std::tuple key(leader.topic_id(), leader.name().partition, epoch);
  for (const NodeId other : without_nodes(run_.cluster().nodes(), {node, run_.victim()})) {
    const std::shared_ptr<Log> log = run_.cluster().log(other, leader.name());
    if (log && log->leader_epoch() == epoch && log->offsets().log_end > end)
      final_ends_.emplace(key, end);
  }
  const auto last = final_ends_.find(key);
  if (last == final_ends_.end()) return;
  run_.check(Invariant::kReplicasDiffer, end <= last->second, [&] {
    return text("broker {} reuses offset {} of {} in epoch {}, although a follower had it", node,
                last->second, to_string(leader.name()), epoch);
  });
}

Invariant ReplicaWatch::guarantee_for(NodeId node, const TopicPartition& name) {
  return run_.controller().leader_of(name) == node ? Invariant::kExposedReplaced
                                                   : Invariant::kReplicasDiffer;
}

/// Of the logs that a new replica of a tiered partition may copy; 0 if that is unknown.
Offset ReplicaWatch::lowest_local_start(NodeId except, const TopicPartition& name) {
  if (!run_.is_tiered(name.topic) || name.topic == kArchiveTopic) return 0;
  std::optional<Offset> lowest;
  for (const NodeId node : without_nodes(run_.cluster().nodes(), {except})) {
    const std::shared_ptr<Log> log = run_.cluster().log(node, name);
    if (!log && !has_node(run_.controller().at(name).replicas, node)) continue;
    lowest = std::min(lowest.value_or(INT64_MAX), log ? log->offsets().local_start : 0);
  }
  return lowest.value_or(0);
}

void ReplicaWatch::advance(NodeId node, const std::shared_ptr<Log>& log, Offset first) {
  Cursor& cursor = cursors_[{node, log.get()}];
  const LogOffsets offsets = log->offsets();
  const TopicPartition& name = log->name();
  if (cursor.log.expired())
    cursor = {log, 0, offsets.log_end == 0 ? lowest_local_start(node, name) : 0};
  if (cursor.copy_start > 0 && offsets.log_end > offsets.local_start) {
    constexpr Offset kBatchRecordsMax = 3;
    run_.note("copies_of_the_local_part");
    const Offset start = std::exchange(cursor.copy_start, 0);
    run_.check(Invariant::kUnexpectedError, offsets.local_start + kBatchRecordsMax > start, [&] {
      return text("broker {} copies {} from offset {}, but the local part starts at {}", node,
                  to_string(name), offsets.local_start, start);
    });
  }
  if (offsets.high_watermark == cursor.next) return;
  const Offset known_end = ledger_.of(name).end;
  const Offset from =
      std::max({std::min(cursor.next, offsets.high_watermark), offsets.local_start, first});
  cursor.next = read(*log, from, Isolation::kReadUncommitted, [&](const RecordBatchView& batch) {
    ledger_.observe(name, batch, node, guarantee_for(node, name));
  });
  if (ledger_.of(name).end == known_end) return;
  run_.trace().line("broker {}: {}: high watermark {}", node, to_string(name), cursor.next);
  check_isr(name);
}

/// Returns the offset at which it stopped, which is early if the log cannot be read now.
Offset ReplicaWatch::read(const Log& log, Offset from, Isolation isolation, const Visit& visit) {
  const LogOffsets offsets = log.offsets();
  const Offset end = isolation == Isolation::kLogEnd ? offsets.log_end : offsets.high_watermark;
  while (from < end) {
    const auto page = log.fetch(
        {.offset = from, .bytes_max = 16 << 10, .isolation = isolation, .verify_epochs = true},
        buffer_);
    if (!page.ok() || page->next_offset <= from) break;
    for (const RecordBatchView& batch : page->batches())
      visit(batch);
    from = page->next_offset;
  }
  return from;
}

/// The controller may elect any of these members, and a power loss may hit them all.
void ReplicaWatch::check_isr(const TopicPartition& name) {
  const ModelPartition* const partition = run_.controller().find(name);
  if (partition == nullptr) return;
  const Offset committed = ledger_.of(name).end;
  for (const NodeId node : partition->replicas) {
    if (!has_node(partition->isr, node) && !has_node(partition->elr, node)) continue;
    const std::shared_ptr<Log> log = run_.cluster().log(node, name);
    // Until a new process has registered, the membership is that of the previous one.
    if (!log || !run_.cluster().machine(node).is_serving()) continue;
    // It would survey the others before it leads.
    if ((run_.may_have_lost_records(node) || name.topic == kArchiveTopic) &&
        run_.cluster().health(node, name).completeness != Completeness::kComplete)
      continue;
    const Offset flushed = log->offsets().durable_end;
    run_.check(Invariant::kIsrIncomplete, flushed >= committed, [&] {
      return text("broker {} has flushed {} up to {}, but a high watermark has reached {}; {}",
                  node, to_string(name), flushed, committed, partition_text(*partition));
    });
  }
}

std::string ReplicaWatch::lag() {
  for (const TopicPartition& name : run_.controller().partitions()) {
    std::optional<Offset> end;
    for (const NodeId node : run_.controller().at(name).replicas) {
      const std::shared_ptr<Log> log = run_.cluster().log(node, name);
      if (!log) return text("broker {} has no log of {}", node, to_string(name));
      const LogOffsets offsets = log->offsets();
      if (!end) end = offsets.log_end;
      if (offsets.log_end == end && offsets.high_watermark == end) continue;
      return text("{} ends at {}, but broker {} has high watermark {} and log end {}",
                  to_string(name), *end, node, offsets.high_watermark, offsets.log_end);
    }
  }
  return {};
}

std::string ReplicaWatch::open_transaction() {
  for (const TopicPartition& name : run_.controller().partitions()) {
    const NodeId leader = run_.controller().leader_of(name);
    const std::shared_ptr<Log> log = leader == kNoNode ? nullptr : run_.cluster().log(leader, name);
    if (!log) continue;
    const LogOffsets offsets = log->offsets();
    if (offsets.last_stable == offsets.high_watermark) continue;
    return text("the last stable offset of {} stays at {} on broker {}, with high watermark {}",
                to_string(name), offsets.last_stable, leader, offsets.high_watermark);
  }
  return {};
}

void ReplicaWatch::verify_all() {
  for (const TopicPartition& name : run_.controller().partitions()) {
    const auto isr = run_.controller().at(name).isr;  // the cluster runs meanwhile
    for (const NodeId node : isr) {
      await_current_manifest(node, name);
      const std::shared_ptr<Log> log = run_.cluster().log(node, name);
      if (!log) continue;
      verify_replica(node, *log);
      verify_acknowledged(node, *log);
    }
  }
}

/// A segment that was uploaded again has a new name. A follower learns it in the step that follows
/// a failed read, so this retries as a consumer would.
void ReplicaWatch::await_current_manifest(NodeId node, const TopicPartition& name) {
  constexpr int kSecondsMax = 35;  // the longest backoff of a step is 30 s
  for (int second = 0; second < kSecondsMax; ++second) {
    const std::shared_ptr<Log> log = run_.cluster().log(node, name);
    if (!log) return;
    const LogOffsets offsets = log->offsets();
    if (offsets.log_start >= offsets.local_start ||
        read(*log, offsets.log_start, Isolation::kReadUncommitted, [](const auto&) {}) >=
            offsets.local_start)
      return;
    run_.cluster().run_for(1000);
  }
}

void ReplicaWatch::verify_replica(NodeId node, const Log& log) {
  const TopicPartition& name = log.name();
  const LogOffsets offsets = log.offsets();
  const Invariant guarantee = guarantee_for(node, name);
  LogAudit audit(run_, ledger_, {name, node, "replica", offsets.log_start, offsets.high_watermark},
                 guarantee);
  const Offset end = read(log, offsets.log_start, Isolation::kReadUncommitted,
                          [&](const RecordBatchView& batch) { audit.add(batch); });
  if (end >= offsets.high_watermark) audit.finish();
  run_.check(guarantee, end >= offsets.high_watermark,
             [&] { return text("broker {} cannot read {} at {}", node, to_string(name), end); });
  const Ledger::PartitionLedger& known = ledger_.of(name);
  const bool is_whole = offsets.log_start <= known.deletion_bound && offsets.log_end >= known.end;
  run_.check(guarantee, is_whole, [&] {
    return text("broker {} has offsets {} to {} of {}, but {} to {} were exposed and not deleted",
                node, offsets.log_start, offsets.log_end, to_string(name), known.deletion_bound,
                known.end);
  });
}

void ReplicaWatch::verify_acknowledged(NodeId node, const Log& log) {
  const Ledger::PartitionLedger& known = ledger_.of(log.name());
  if (known.acknowledged.empty()) return;
  std::map<Offset, BatchId> stored;
  read(log, log.offsets().log_start, Isolation::kLogEnd, [&](const RecordBatchView& batch) {
    if (batch.header().record_count > 0)
      stored.emplace(batch.header().base_offset, batch_id_of(batch));
  });
  // `verify_replica` has compared the records of a compacted topic.
  const Offset removable_end =
      ledger_.is_compacted(log.name()) ? log.offsets().high_watermark : known.deletion_bound;
  for (const auto& [offset, entry] : known.entries) {
    if (offset < removable_end) stored.emplace(offset, entry.id);
  }
  for (const Ledger::Acknowledgement& sent : known.acknowledged) {
    const auto found = stored.find(sent.offset);
    run_.check(
        Invariant::kAcknowledgedLost, found != stored.end() && found->second == sent.id, [&] {
          return text("batch {} was acknowledged at {} of {}, but broker {} does not have it there",
                      sent.id, sent.offset, to_string(log.name()), node);
        });
  }
}

}  // namespace oncelog::tools::broker::simulation
