// Coordinator core: stopping, looking up ids, serializing their changes, and writing records.
#include "txn/coordinator/coordinator_core.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/shortage.h"
#include "txn/log/shard_append.h"
#include "txn/log/visit_logs.h"
#include "txn/records/name_partition.h"

namespace oncelog {
namespace {

constexpr std::size_t kWaitersMax = 1000;  // per transactional id
constexpr std::size_t kIdBytesMax = 32767;

Buffer make_record(const std::string& key, const std::string& value, TimestampMs now_ms) {
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = now_ms, .key = key, .value = value});
  return std::move(batch).finish();
}

}  // namespace

CoordinatorCore::CoordinatorCore(StoreCore& store, const CoordinatorOptions& options)
    : store_(store),
      options_(options),
      producer_ids_([this](ProducerId end, const Then& then) { save_producer_ids(end, then); }) {}

void CoordinatorCore::stop(Done done) {
  running_ = false;
  const Error why = check_running().error();
  for (StateLog& state : logs_) {
    for (auto& [id, txn] : state.txns) {
      if (!txn.change) continue;
      for (const Change::Waiter& waiter : std::exchange(txn.change->waiters, {}))
        waiter(why);
    }
  }
  stop_callbacks_.push_back(std::move(done));
  if (in_flight_ == 0) finish_stop();
}

void CoordinatorCore::wait_for_end(Done done) {
  if (stop_callbacks_.empty()) {
    done({});
  } else {
    stop_callbacks_.push_back(std::move(done));
  }
}

void CoordinatorCore::finish_stop() {
  ONCELOG_ASSERT(!running_ && in_flight_ == 0);
  store_.unwatch(*this);  // another coordinator may open now
  for (const Done& stopped : std::exchange(stop_callbacks_, {}))
    stopped({});
}

Status CoordinatorCore::check_running() const {
  if (running_) return {};
  return make_error(ErrorCode::kNotCoordinator, "the transaction coordinator is closed");
}

/// The partition of the transaction log that is responsible for an id.
Result<StateLog*> CoordinatorCore::log_of(const std::string& transactional_id) {
  ONCELOG_TRY(check_running());
  const std::optional<std::int32_t> partition =
      partition_of_name(transactional_id, options_.partitions);
  if (!partition || transactional_id.empty() || transactional_id.size() > kIdBytesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      "transactional id must be 1 to 32767 bytes of valid UTF-8");
  }
  if (transactional_id == kProducerIdsKey) {
    return make_error(ErrorCode::kInvalidArgument,
                      "transactional id \"" + transactional_id + "\" is reserved");
  }
  StateLog& state = logs_[static_cast<std::size_t>(*partition)];
  ONCELOG_TRY(state.failure);
  return &state;
}

Result<TxnMetadata*> CoordinatorCore::find(const std::string& transactional_id,
                                           ErrorCode when_unknown) {
  ONCELOG_TRY_ASSIGN(StateLog* const state, log_of(transactional_id));
  const auto found = state->txns.find(transactional_id);
  if (found != state->txns.end()) return &found->second;
  return make_error(when_unknown, "transactional id \"" + transactional_id + "\" is not known");
}

void CoordinatorCore::begin_change(TxnMetadata& txn) {
  ONCELOG_ASSERT(txn.change == nullptr);  // T3
  txn.change = std::make_unique<Change>();
}

/// Retries the waiting requests. Destroys `txn` if the id has no record.
void CoordinatorCore::end_change(TxnMetadata& txn) {
  const std::unique_ptr<Change> ended = std::move(txn.change);
  ONCELOG_ASSERT(ended != nullptr && !ended->blocked);
  ONCELOG_ASSERT(ended->markers_in_flight == 0 && !is_prepared(txn.record.state));
  if (txn.record.producer_id == kNoProducerId) {
    StateLog& state = logs_[static_cast<std::size_t>(txn.partition)];
    state.txns.erase(state.txns.find(txn.transactional_id));
  }
  for (const Change::Waiter& waiter : ended->waiters)
    waiter({});
}

/// Calls `waiter` when the id's change has ended, or with an error if it is blocked or stopped.
void CoordinatorCore::wait(TxnMetadata& txn, Change::Waiter waiter) {
  ONCELOG_ASSERT(txn.change != nullptr);
  if (const Status running = check_running(); !running.ok()) {
    waiter(running);
    return;
  }
  if (txn.change->blocked) complete(txn);  // the log may be available again
  Change& change = *txn.change;
  if (change.blocked) return waiter(blocked_error(txn));
  if (change.waiters.size() >= kWaitersMax) {
    waiter(make_error(ErrorCode::kConcurrentTransactions,
                      "the last transaction of \"" + txn.transactional_id + "\" is not complete"));
    return;
  }
  change.waiters.push_back(std::move(waiter));
}

/// Returns a function that a log's shard must call once; `stop` waits for that call. `then` runs on
/// the control shard at the end of a round, so that steps which become ready together share writes.
CoordinatorCore::Then CoordinatorCore::track(Then then) {
  ++in_flight_;
  const auto held = std::make_shared<Then>(std::move(then));
  return [this, self = shared_from_this(), held](const Status& status) {
    const auto finish = [this, held, status] {
      ONCELOG_ASSERT(*held != nullptr && in_flight_ > 0);
      std::exchange(*held, nullptr)(status);
      if (--in_flight_ == 0 && !stop_callbacks_.empty()) finish_stop();
    };
    Shard& shard = store_.shard();
    shard.dispatch([&shard, self, finish] { shard.at_round_end(self, finish); });
  };
}

/// Runs `visit` on the shards of `logs`, and `then` on the control shard. Other requests for the id
/// wait, so `then` finds the record unchanged. It gets an error if the coordinator stops.
/// REQUIRES: no change is in progress.
void CoordinatorCore::run_on_logs(TxnMetadata& txn, const Logs& logs,
                                  std::function<void(LogCore&, std::size_t)> visit, Then then) {
  begin_change(txn);
  wait(txn, std::move(then));
  visit_logs(store_.shard(), logs, std::move(visit),
             [self = shared_from_this(), &txn] { self->end_change(txn); });
}

/// As `track`, for an append to a partition of the transaction log. Retriable errors become
/// kCoordinatorNotAvailable. Any other error except kMessageTooLarge marks the partition as failed,
/// because its contents are unknown until it is reloaded.
CoordinatorCore::Then CoordinatorCore::track_append(StateLog& state, Then then) {
  return track([&state, then = std::move(then)](const Status& appended) {
    if (appended.ok()) {
      then(appended);
      return;
    }
    Error why = appended.error();
    if (why.code == ErrorCode::kDiskFull || why.code == ErrorCode::kBusy || is_shortage(why)) {
      why.code = ErrorCode::kCoordinatorNotAvailable;
    } else if (why.code != ErrorCode::kMessageTooLarge) {
      why.code = ErrorCode::kNotCoordinator;
      state.failure = why;
    }
    then(why);
  });
}

Buffer CoordinatorCore::encode_record(const TxnMetadata& txn, const TxnLogValue& value) const {
  return make_record(encode_txn_log_key(txn.transactional_id), encode_txn_log_value(value),
                     now_ms());
}

void CoordinatorCore::append_state(StateLog& state, Buffer bytes, Then then, AppendSync sync) {
  state.log->route().dispatch([log = state.log, batch = std::make_shared<Buffer>(std::move(bytes)),
                               done = track_append(state, std::move(then)),
                               sync] { ShardAppend::start(*log, std::move(*batch), done, sync); });
}

/// T1: the record takes effect when its append succeeds.
void CoordinatorCore::store_record(TxnMetadata& txn, const TxnLogValue& value, const Then& then,
                                   AppendSync sync) {
  ONCELOG_ASSERT(txn.change != nullptr);
  StateLog& state = logs_[static_cast<std::size_t>(txn.partition)];
  append_state(
      state, encode_record(txn, value),
      [&txn, value, then, sync](const Status& stored) {
        if (stored.ok()) {
          txn.record = value;
          txn.unsynced = sync == AppendSync::kDeferred;
        }
        then(stored);
      },
      sync);
}

/// As `store_record`, but it is enough that no later append to `log` can become durable first.
void CoordinatorCore::store_record_before(TxnMetadata& txn, const TxnLogValue& value,
                                          const std::shared_ptr<LogCore>& log, const Then& then) {
  ONCELOG_ASSERT(txn.change != nullptr);
  StateLog& state = logs_[static_cast<std::size_t>(txn.partition)];
  const auto is_ordered = std::make_shared<bool>(false);
  const Then done = track_append(state, [&txn, value, is_ordered, then](const Status& stored) {
    if (stored.ok()) {
      txn.record = value;
      txn.unsynced = *is_ordered;
    }
    then(stored);
  });
  const auto record = std::make_shared<Buffer>(encode_record(txn, value));
  state.log->route().dispatch([state_log = state.log, log, record, is_ordered, done] {
    if (!share_journal(*state_log, {log}))
      return ShardAppend::start(*state_log, std::move(*record), done, AppendSync::kNow);
    const auto on_durable = [is_ordered, done](const Status& stored) {
      if (!*is_ordered) done(stored);
    };
    *is_ordered =
        append_in_order(*state_log, std::move(*record), {log}, AppendSync::kDeferred, on_durable);
    if (*is_ordered) done({});
  });
}

CoordinatorEpoch CoordinatorCore::coordinator_epoch(const TxnMetadata& txn) const {
  const StateLog& state = logs_[static_cast<std::size_t>(txn.partition)];
  const std::optional<EpochEntry> latest = state.log->epochs().latest();
  return latest ? latest->epoch : 0;
}

std::vector<std::shared_ptr<LogCore>> CoordinatorCore::open_logs() const {
  std::vector<std::shared_ptr<LogCore>> open;
  for (const auto& [name, seen] : seen_logs_) {
    std::shared_ptr<LogCore> log = seen.lock();
    if (log != nullptr && !log->is_closed()) open.push_back(std::move(log));
  }
  return open;
}

void CoordinatorCore::save_producer_ids(ProducerId end, const Then& then) {
  if (const Status running = check_running(); !running.ok()) {
    then(running);
    return;
  }
  const std::int32_t partition =
      partition_of_name(kProducerIdsKey, options_.partitions).value_or(0);
  TxnLogValue value;
  value.producer_id = end;
  value.producer_epoch = 0;
  value.timeout_ms = options_.timeout_max_ms;
  value.last_update_ms = now_ms();
  append_state(
      logs_[static_cast<std::size_t>(partition)],
      make_record(encode_txn_log_key(kProducerIdsKey), encode_txn_log_value(value), now_ms()),
      then);
}

bool CoordinatorCore::is_deleted(const TopicPartition& name) const {
  if (store_.find(name).exists) return false;
  // An unavailable directory may hold unknown logs, so only an observed deletion counts.
  if (store_.has_unavailable_directory()) return deleted_logs_.contains(name);
  return !absent_logs_.contains(name);
}

void CoordinatorCore::forget_absent(const std::string& topic) {
  const auto is_of_topic = [&topic](const TopicPartition& name) { return name.topic == topic; };
  if (std::erase_if(absent_logs_, is_of_topic) > 0) try_blocked([](const Change&) { return true; });
}

void CoordinatorCore::on_log_deleted(const TopicPartition& name) {
  absent_logs_.erase(name);
  if (store_.has_unavailable_directory()) deleted_logs_.insert(name);
  if (!store_.find(name).exists) seen_logs_.erase(name);
  try_blocked([&](const Change& change) {
    return std::find(change.unmarked.begin(), change.unmarked.end(), name) != change.unmarked.end();
  });
}

}  // namespace oncelog
