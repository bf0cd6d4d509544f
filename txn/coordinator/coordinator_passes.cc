// Work that the coordinator starts itself: recovery at startup, timeouts, and expiry of idle ids.
#include <algorithm>
#include <unordered_map>
#include <utility>

#include "storage/base/assert.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/coordinator/marker_writer.h"
#include "txn/coordinator/partition_rules.h"

namespace oncelog {
namespace {

constexpr std::int64_t kCheckAllNs = 10'000'000'000;  // `on_tick` visits each log once in this time
/// Tombstones are split into batches of about this size, to stay below the log's batch size limit.
constexpr std::size_t kTombstoneBytesMax = 512 << 10;

}  // namespace

/// Counts concurrent operations, and calls `done` when the last one has ended.
class CoordinatorCore::Pass {
 public:
  explicit Pass(Callback<std::size_t> done) : done_(std::move(done)) {}
  void begin() { ++left_; }
  /// Adds `count` to the result. The first error is reported only if the total is zero.
  void end(const Status& status, std::size_t count = 0) {
    ONCELOG_ASSERT(left_ > 0);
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
  Callback<std::size_t> done_;  // may be null
  std::size_t left_ = 1;  // includes one for the creator, which calls `end` after starting the rest
  std::size_t count_ = 0;
  Status first_error_;
};

void CoordinatorCore::start(LoadedState state, const Done& done) {
  ONCELOG_ASSERT(!running_ && logs_.empty());
  ONCELOG_ASSERT(std::ssize(state.logs) == options_.partitions);
  logs_ = std::move(state.logs);
  producer_ids_.start(state.last_producer_id, state.random);
  for (StateLog& log : logs_) {
    for (auto& [id, txn] : log.txns) {
      note_interruption(txn.record);
      txn.unsynced = txn.record.defers_sync;  // if only the coordinator was reopened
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
  // A closed log must not replace a newer instance of the same name.
  if (!log->is_closed()) seen_logs_[log->name()] = log;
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
    producer_ids_.skip_past_nearby(opened.producers);
    for (const ProducerId producer_id : opened.open_txns)
      open_txns[producer_id].push_back(opened.log->name());
  }
  if (open_txns.empty()) return;
  for (const StateLog& state : logs_) {
    for (const auto& [id, txn] : state.txns) {
      for (const ProducerIdentity& identity : txn.record.interrupted) {
        const auto found = open_txns.find(identity.id);
        if (found == open_txns.end()) continue;
        for (const TopicPartition& partition : found->second)
          orphans_.push_back({id, identity.id, partition});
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
  const Result<TxnMetadata*> found =
      find(orphan.transactional_id, ErrorCode::kTransactionalIdNotFound);
  const std::shared_ptr<LogCore> log = store_.find(orphan.partition).open;
  // Reopening the coordinator or the log finds the orphan again.
  if (!found.ok() || log == nullptr) return resolved({});
  TxnMetadata& txn = **found;
  if (txn.change) {
    return retry_later(
        txn, [this, orphan, resolved] { resolve_orphan(orphan, resolved); }, resolved);
  }
  const auto known = std::make_shared<PartitionProducer>();
  const auto is_stale = std::make_shared<bool>();
  const auto read = [known, is_stale, producer_id = orphan.producer_id](const LogCore& core,
                                                                        std::size_t) {
    *is_stale = !core.has_current_producers();
    *known = find_producer(core.producers().producers(), producer_id);
  };
  run_on_logs(txn, {log}, read, [this, &txn, log, known, is_stale, resolved](const Status& status) {
    if (status.ok() && *is_stale)
      return resolved(make_error(ErrorCode::kBusy, "the log is not loaded").at(log->directory()));
    if (!status.ok() || !has_interrupted_txn(txn.record.interrupted, *known))
      return resolved(status);
    if (known->identity == identity_of(txn.record)) {
      add_partitions({txn.transactional_id, known->identity}, {log->name()}, resolved,
                     AppendSync::kDeferred);
    } else {
      write_marker(log, {known->identity, false, coordinator_epoch(txn), now_ms()},
                   track(resolved));
    }
  });
}

void CoordinatorCore::complete_decided(const std::shared_ptr<Pass>& pass) {
  for (StateLog& state : logs_) {
    for (auto& [id, txn] : state.txns) {
      if (!is_prepared(txn.record.state)) continue;
      begin_change(txn);
      txn.change->unmarked = partitions_of(txn.record);
      pass->begin();
      txn.change->waiters.emplace_back([pass](const Status& completed) { pass->end(completed); });
      complete(txn);
    }
  }
  pass->end({});
}

void CoordinatorCore::abort_timed_out(const Callback<std::size_t>& done) {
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
  for (auto& [id, txn] : state.txns) {
    if (txn.change || !is_timed_out(txn.record, now)) continue;
    pass->begin();
    Decision decision;
    decision.transaction_version = txn.record.client_transaction_version;
    // Without the fence, the producer's own abort is handled as a retry of this one.
    decision.fences = !options_.resume_after_timeout || decision.transaction_version < 2;
    begin_decision(txn, decision, [this, &aborted = txn, pass](const Status& decided) {
      if (!decided.ok()) {
        pass->end(decided);
        return;
      }
      wait(aborted, [pass](const Status&) { pass->end({}, 1); });
    });
  }
}

void CoordinatorCore::expire_idle(const Callback<std::size_t>& done) {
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
  std::vector<TxnMetadata*> txns;
  for (auto& [id, txn] : state.txns) {
    if (txn.change || !is_idle(txn.record, options_.id_expiration_ms, now)) continue;
    const std::string key = encode_txn_log_key(id);
    tombstones.add({.timestamp_ms = now, .key = key});
    begin_change(txn);
    txns.push_back(&txn);
    if (tombstones.size_bytes() < kTombstoneBytesMax) continue;
    append_tombstones(state, std::move(tombstones).finish(), std::exchange(txns, {}), pass);
    tombstones = RecordBatchBuilder();
  }
  if (!txns.empty()) append_tombstones(state, std::move(tombstones).finish(), txns, pass);
}

void CoordinatorCore::append_tombstones(StateLog& state, Buffer tombstones,
                                        const std::vector<TxnMetadata*>& txns,
                                        const std::shared_ptr<Pass>& pass) {
  pass->begin();
  append_state(state, std::move(tombstones), [this, txns, pass](const Status& stored) {
    for (TxnMetadata* const txn : txns) {
      if (stored.ok()) txn->record = {};
      end_change(*txn);
    }
    pass->end(stored, stored.ok() ? txns.size() : 0);
  });
}

/// Checks one log per call, so that no append waits for a scan of all ids.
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
