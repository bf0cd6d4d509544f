// What the coordinator does by itself: completing what was decided, time-outs, expiry.
#include <algorithm>
#include <unordered_map>
#include <utility>

#include "txn/coordinator/coordinator_core.h"
#include "txn/coordinator/marker_writer.h"
#include "txn/coordinator/partition_rules.h"

namespace oncelog {
namespace {

constexpr std::int64_t kCheckAllNs = 10'000'000'000;   // in which every log has its turn
constexpr std::size_t kTombstoneBytesMax = 512 << 10;  // of one batch (H-027)

}  // namespace

/// Many things begun at once; the answer comes when the last one has ended.
class CoordinatorCore::Pass {
 public:
  explicit Pass(Answer<std::size_t> done) : done_(std::move(done)) {}
  void begin() { ++left_; }
  /// `count` is what it adds to the answer. An error is the answer only when nothing was done.
  void end(const Status& status, std::size_t count = 0) {
    count_ += count;
    if (!status.ok() && first_error_.ok()) first_error_ = status;
    if (--left_ > 0 || !done_) return;
    if (count_ == 0 && !first_error_.ok()) {
      done_(first_error_.error());
    } else {
      done_(count_);
    }
  }

 private:
  Answer<std::size_t> done_;  // none: nobody waits
  std::size_t left_ = 1;      // the one who begins them
  std::size_t count_ = 0;
  Status first_error_;
};

void CoordinatorCore::start(LoadedState state, const Done& done) {
  logs_ = std::move(state.logs);
  ids_.start(state.last_producer_id, state.random);
  for (StateLog& log : logs_) {
    for (auto& [name, known] : log.ids) {
      note_interruption(known.record);
      known.unsynced = known.record.defers_sync;  // if only the coordinator was reopened
    }
  }
  inspect_logs();
  running_ = true;
  // Steps that fail here are retried periodically.
  const auto orphans = std::make_shared<Pass>([this, done](const Result<std::size_t>&) {
    abort_timed_out([done](const Result<std::size_t>&) { done({}); });
  });
  complete_decided(std::make_shared<Pass>([this, orphans](const Result<std::size_t>&) {
    resolve_orphans(orphans);
    orphans->end({});
  }));
}

void CoordinatorCore::on_log_opened(WatchedLog opened) {
  const std::shared_ptr<LogCore> log = opened.log;
  if (!log->is_closed()) seen_logs_[log->name()] = log;  // otherwise it may have a successor
  uninspected_.push_back(std::move(opened));
  if (!running_) return;
  inspect_logs();
  try_blocked([&](const Change& change) {
    return std::ranges::find(change.unmarked, log->name()) != change.unmarked.end();
  });
  resolve_orphans(std::make_shared<Pass>(nullptr));
}

/// Keeps new producer ids clear of those in the logs, and collects the logs' orphans.
void CoordinatorCore::inspect_logs() {
  std::unordered_map<ProducerId, std::vector<TopicPartition>> open_txns;
  for (const WatchedLog& opened : std::exchange(uninspected_, {})) {
    ids_.pass_nearby(opened.producers);
    for (const ProducerId producer_id : opened.open_txns)
      open_txns[producer_id].push_back(opened.log->name());
  }
  if (open_txns.empty()) return;
  for (const StateLog& state : logs_) {
    for (const auto& [name, known] : state.ids) {
      for (const ProducerIdentity& identity : known.record.interrupted) {
        const auto found = open_txns.find(identity.id);
        if (found == open_txns.end()) continue;
        for (const TopicPartition& partition : found->second)
          orphans_.push_back({name, identity.id, partition});
        open_txns.erase(found);
      }
    }
  }
}

void CoordinatorCore::resolve_orphans(const std::shared_ptr<Pass>& pass) {
  for (const Orphan& orphan : std::exchange(orphans_, {})) {
    pass->begin();
    resolve_orphan(orphan, [this, orphan, pass](const Status& resolved) {
      if (!resolved.ok()) orphans_.push_back(orphan);
      pass->end({});
    });
  }
}

/// Adds the partition to the transaction again. If the transaction has ended, it was aborted,
/// because a commit removes it from `interrupted`.
void CoordinatorCore::resolve_orphan(const Orphan& orphan, const Then& resolved) {
  const Result<NamedId*> found = find(orphan.transactional_id, ErrorCode::kTransactionalIdNotFound);
  const std::shared_ptr<LogCore> log = store_.find(orphan.partition).open;
  // Reopening the coordinator or the log finds the orphan again.
  if (!found.ok() || log == nullptr) return resolved({});
  NamedId& id = **found;
  if (id.second.change) {
    return retry_later(
        id, [this, orphan, resolved] { resolve_orphan(orphan, resolved); }, resolved);
  }
  const auto known = std::make_shared<PartitionProducer>();
  const auto is_stale = std::make_shared<bool>();
  const auto read = [known, is_stale, producer_id = orphan.producer_id](const LogCore& core,
                                                                        std::size_t) {
    *is_stale = !core.has_current_producers();
    *known = find_producer(core.producers().producers(), producer_id);
  };
  consult(id, {log}, read, [this, &id, log, known, is_stale, resolved](const Status& status) {
    if (status.ok() && *is_stale)
      return resolved(make_error(ErrorCode::kBusy, "the log is not loaded").at(log->directory()));
    if (!status.ok() || !has_interrupted_txn(id.second.record.interrupted, *known))
      return resolved(status);
    if (known->identity == identity_of(id.second.record)) {
      add_partitions({id.first, known->identity}, {log->name()}, resolved, AppendSync::kDeferred);
    } else {
      write_marker(log, {known->identity, false, coordinator_epoch(id), now_ms()}, track(resolved));
    }
  });
}

void CoordinatorCore::complete_decided(const std::shared_ptr<Pass>& pass) {
  for (StateLog& state : logs_) {
    for (NamedId& id : state.ids) {
      if (!is_prepared(id.second.record.state)) continue;
      begin_change(id);
      id.second.change->unmarked = partitions_of(id.second.record);
      pass->begin();
      id.second.change->waiting.emplace_back(
          [pass](const Status& completed) { pass->end(completed); });
      complete(id);
    }
  }
  pass->end({});
}

void CoordinatorCore::abort_timed_out(const Answer<std::size_t>& done) {
  if (const Status running = check_running(); !running.ok()) {
    done(running.error());
    return;
  }
  try_blocked([](const Change&) { return true; });
  const auto pass = std::make_shared<Pass>(done);
  for (StateLog& state : logs_)
    abort_timed_out(state, pass);
  resolve_orphans(pass);
  pass->end({});
}

void CoordinatorCore::abort_timed_out(StateLog& state, const std::shared_ptr<Pass>& pass) {
  const TimestampMs now = now_ms();
  for (NamedId& id : state.ids) {
    if (id.second.change || !is_timed_out(id.second.record, now)) continue;
    pass->begin();
    Decision decision;
    decision.transaction_version = id.second.record.client_transaction_version;
    // Without the fence, the producer's own abort is handled as a retry of this one.
    decision.fences = !options_.resume_after_timeout || decision.transaction_version < 2;
    begin_decision(id, decision, [this, &id, pass](const Status& decided) {
      if (!decided.ok()) {
        pass->end(decided);
        return;
      }
      wait(id, [pass](const Status&) { pass->end({}, 1); });
    });
  }
}

void CoordinatorCore::expire_idle(const Answer<std::size_t>& done) {
  if (const Status running = check_running(); !running.ok()) {
    done(running.error());
    return;
  }
  const auto pass = std::make_shared<Pass>(done);
  for (StateLog& state : logs_)
    expire_idle(state, pass);
  pass->end({});
}

void CoordinatorCore::expire_idle(StateLog& state, const std::shared_ptr<Pass>& pass) {
  const TimestampMs now = now_ms();
  RecordBatchBuilder tombstones;
  std::vector<NamedId*> ids;
  for (NamedId& id : state.ids) {
    if (id.second.change || !is_idle(id.second.record, options_.id_expiration_ms, now)) continue;
    const std::string key = encode_txn_log_key(id.first);
    tombstones.add({.timestamp_ms = now, .key = key});
    begin_change(id);
    ids.push_back(&id);
    if (tombstones.size_bytes() < kTombstoneBytesMax) continue;
    forget(state, std::move(tombstones).finish(), std::exchange(ids, {}), pass);
    tombstones = RecordBatchBuilder();
  }
  if (!ids.empty()) forget(state, std::move(tombstones).finish(), ids, pass);
}

void CoordinatorCore::forget(StateLog& state, Buffer tombstones, const std::vector<NamedId*>& ids,
                             const std::shared_ptr<Pass>& pass) {
  pass->begin();
  append_state(state, std::move(tombstones), [this, ids, pass](const Status& stored) {
    for (NamedId* const id : ids) {
      if (stored.ok()) id->second.record = {};
      end_change(*id);
    }
    pass->end(stored, stored.ok() ? ids.size() : 0);
  });
}

/// One log at a time, so that no append waits for a walk over all ids.
void CoordinatorCore::on_tick() {
  const std::int64_t now_ns = store_.clock().monotonic_ns();
  if (!running_ || now_ns < next_check_ns_) return;
  next_check_ns_ = now_ns + kCheckAllNs / static_cast<std::int64_t>(logs_.size());
  try_blocked([](const Change&) { return true; });
  StateLog& state = logs_[next_checked_++ % logs_.size()];
  const auto pass = std::make_shared<Pass>(nullptr);
  abort_timed_out(state, pass);
  resolve_orphans(pass);
  expire_idle(state, pass);
  pass->end({});
}

}  // namespace oncelog
