// Coordinator core: start and stop, finding ids, one change at a time, records.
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

constexpr std::size_t kWaitingMax = 1000;  // calls for one id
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
      ids_([this](ProducerId end, const Then& then) { save_producer_ids(end, then); }) {}

void CoordinatorCore::stop(Done done) {
  running_ = false;
  const Error why = check_running().error();
  for (StateLog& state : logs_) {
    for (NamedId& id : state.ids) {
      if (!id.second.change) continue;
      for (const Change::Waiting& waiting : std::exchange(id.second.change->waiting, {}))
        waiting(why);
    }
  }
  stoppers_.push_back(std::move(done));
  if (appends_ == 0) end_stop();
}

void CoordinatorCore::wait_for_end(Done done) {
  if (stoppers_.empty()) {
    done({});
  } else {
    stoppers_.push_back(std::move(done));
  }
}

void CoordinatorCore::end_stop() {
  store_.unwatch(*this);  // the next one may come
  for (const Done& stopped : std::exchange(stoppers_, {}))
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

Result<NamedId*> CoordinatorCore::find(const std::string& transactional_id,
                                       ErrorCode when_unknown) {
  ONCELOG_TRY_ASSIGN(StateLog* const state, log_of(transactional_id));
  const auto found = state->ids.find(transactional_id);
  if (found != state->ids.end()) return &*found;
  return make_error(when_unknown, "transactional id \"" + transactional_id + "\" is not known");
}

void CoordinatorCore::begin_change(NamedId& id) {
  ONCELOG_ASSERT(id.second.change == nullptr);  // T3
  id.second.change = std::make_unique<Change>();
}

/// Lets those look again that waited. An id that has no record is forgotten.
void CoordinatorCore::end_change(NamedId& id) {
  const std::unique_ptr<Change> ended = std::move(id.second.change);
  ONCELOG_ASSERT(ended != nullptr && !ended->blocked);
  if (id.second.record.producer_id == kNoProducerId) {
    StateLog& state = logs_[static_cast<std::size_t>(id.second.partition)];
    state.ids.erase(state.ids.find(id.first));
  }
  for (const Change::Waiting& waiting : ended->waiting)
    waiting({});
}

/// Calls `waiting` when the id's change has ended, or has to stop in the middle.
void CoordinatorCore::wait(NamedId& id, Change::Waiting waiting) {
  ONCELOG_ASSERT(id.second.change != nullptr);
  if (const Status running = check_running(); !running.ok()) {
    waiting(running);
    return;
  }
  if (id.second.change->blocked) complete(id);  // what was in its way may be gone
  Change& change = *id.second.change;
  if (change.blocked || change.waiting.size() >= kWaitingMax) {
    waiting(make_error(ErrorCode::kConcurrentTransactions,
                       "the last transaction of \"" + id.first + "\" is not complete"));
    return;
  }
  change.waiting.push_back(std::move(waiting));
}

/// Returns a function for a log's shard to call once; `stop` waits for that. `then` runs here at
/// the end of a round, so that the steps that become possible together share their writes.
CoordinatorCore::Then CoordinatorCore::track(Then then) {
  ++appends_;
  const auto held = std::make_shared<Then>(std::move(then));
  return [this, self = shared_from_this(), held](const Status& status) {
    const auto finish = [this, held, status] {
      std::exchange(*held, nullptr)(status);
      if (--appends_ == 0 && !stoppers_.empty()) end_stop();
    };
    Shard& shard = store_.shard();
    shard.dispatch([&shard, self, finish] { shard.at_round_end(self, finish); });
  };
}

/// Runs `visit` on the shards of `logs`, and `then` here. Other requests for the id wait, so `then`
/// finds the record unchanged. It gets an error if the coordinator stops. REQUIRES: no change.
void CoordinatorCore::consult(NamedId& id, const Logs& logs,
                              std::function<void(LogCore&, std::size_t)> visit, Then then) {
  begin_change(id);
  wait(id, std::move(then));
  visit_logs(store_.shard(), logs, std::move(visit),
             [self = shared_from_this(), &id] { self->end_change(id); });
}

/// Appends to a partition of the transaction log. What may be tried again is told from a log that
/// has failed, of which nobody knows what it holds until it is loaded anew.
void CoordinatorCore::append_state(StateLog& state, Buffer bytes, Then then, AppendSync sync) {
  Then translated = [&state, then = std::move(then)](const Status& appended) {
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
  };
  state.log->route().dispatch([log = state.log, batch = std::make_shared<Buffer>(std::move(bytes)),
                               done = track(std::move(translated)),
                               sync] { ShardAppend::start(*log, std::move(*batch), done, sync); });
}

/// T1: the record takes effect when its append succeeds.
void CoordinatorCore::store_record(NamedId& id, const TxnLogValue& value, const Then& then,
                                   AppendSync sync) {
  ONCELOG_ASSERT(id.second.change != nullptr);
  StateLog& state = logs_[static_cast<std::size_t>(id.second.partition)];
  append_state(
      state, make_record(encode_txn_log_key(id.first), encode_txn_log_value(value), now_ms()),
      [&id, value, then, sync](const Status& stored) {
        if (stored.ok()) {
          id.second.record = value;
          id.second.unsynced = sync == AppendSync::kDeferred;
        }
        then(stored);
      },
      sync);
}

CoordinatorEpoch CoordinatorCore::coordinator_epoch(const NamedId& id) const {
  const StateLog& state = logs_[static_cast<std::size_t>(id.second.partition)];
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
  if (store_.has_unlisted_directory()) return deleted_logs_.contains(name);
  return !absent_logs_.contains(name);
}

void CoordinatorCore::forget_absent(const std::string& topic) {
  const auto is_of_topic = [&topic](const TopicPartition& name) { return name.topic == topic; };
  if (std::erase_if(absent_logs_, is_of_topic) > 0) try_blocked([](const Change&) { return true; });
}

void CoordinatorCore::on_log_deleted(const TopicPartition& name) {
  absent_logs_.erase(name);
  if (store_.has_unlisted_directory()) deleted_logs_.insert(name);
  if (!store_.find(name).exists) seen_logs_.erase(name);
  try_blocked([&](const Change& change) {
    return std::find(change.unmarked.begin(), change.unmarked.end(), name) != change.unmarked.end();
  });
}

}  // namespace oncelog
