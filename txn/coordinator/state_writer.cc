// Appends to a partition of the transaction log.
//
// A broker that is isolated from the cluster does not learn that it was replaced, and clients may
// still reach it. Its state is then out of date, but it can no longer replicate a record. So before
// a coordinator refuses a producer, acknowledges a version 1 retry or finds nothing to abort, it
// writes the id's record again, or a tombstone if the id is unknown. On a replaced coordinator that
// write times out, so the client gets only retriable errors until it reaches the successor. A
// producer with an older epoch is refused at once, and `verify`, `describe` and `list` write
// nothing.
#include "txn/coordinator/state_writer.h"

#include <optional>
#include <string>

#include "storage/base/assert.h"
#include "storage/io/shortage.h"

namespace oncelog {

CoordinatorEpoch StateWriter::coordinator_epoch() const {
  if (const std::optional<LeaderEpoch> led = log_->epoch()) return *led;
  const std::optional<EpochEntry> latest = log().epochs().latest();
  return latest ? latest->epoch : 0;
}

Buffer StateWriter::encode(std::string_view transactional_id, const TxnLogValue& value) const {
  const std::string key = encode_txn_log_key(transactional_id);
  const std::string bytes = encode_txn_log_value(value);
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = context_.now_ms(), .key = key, .value = bytes});
  return std::move(batch).finish();
}

std::int64_t StateWriter::batch_bytes_max(std::string_view transactional_id,
                                          const TxnLogValue& value) {
  constexpr std::size_t kRecordAndKeyBytesMax = 20;
  return static_cast<std::int64_t>(kBatchHeaderBytes + kRecordAndKeyBytesMax +
                                   transactional_id.size() + txn_log_value_bytes_max(value));
}

Then StateWriter::track(Then then) {
  Then convert = [this, owner = table_.keep_alive(),
                  then = std::move(then)](const Status& appended) {
    if (appended.ok()) return then(appended);
    Error why = appended.error();
    if (why.code == ErrorCode::kCoordinatorNotAvailable || why.code == ErrorCode::kDiskFull ||
        why.code == ErrorCode::kBusy || is_shortage(why)) {
      why.code = ErrorCode::kCoordinatorNotAvailable;
    } else if (why.code != ErrorCode::kMessageTooLarge) {
      why.code = ErrorCode::kNotCoordinator;
      table_.fail(why);
    }
    then(why);
  };
  return context_.work.track(std::move(convert));
}

void StateWriter::append(Buffer bytes, Then then, AppendSync sync) {
  log_->append(std::move(bytes), 0, sync, track(std::move(then)));
}

void StateWriter::append_decision(const std::shared_ptr<DecisionWrite>& write, Then then) {
  if (write->logs.empty()) return append(std::move(write->record), std::move(then));
  ONCELOG_ASSERT(!log_->epoch());
  write_decision(log_->core(), write, track(std::move(then)));
}

void StateWriter::store(TxnMetadata& txn, TxnLogValue value, Then then, AppendSync sync) {
  ONCELOG_ASSERT(txn.change != nullptr);
  Buffer record = encode(txn.transactional_id, value);
  auto apply = [this, &txn, value = std::move(value), then = std::move(then),
                sync](const Status& stored) mutable {
    if (stored.ok()) {
      table_.set_record(txn, std::move(value));
      txn.unsynced = sync == AppendSync::kDeferred;
    }
    then(stored);
  };
  append(std::move(record), std::move(apply), sync);
}

void StateWriter::store_before(TxnMetadata& txn, const TxnLogValue& value, const LogCores& next,
                               const Then& then) {
  if (log_->epoch()) return store(txn, value, then);  // a journal orders nothing on other replicas
  ONCELOG_ASSERT(txn.change != nullptr);
  const auto is_ordered = std::make_shared<bool>(false);
  const Then done = track([this, &txn, value, is_ordered, then](const Status& stored) {
    if (stored.ok()) {
      table_.set_record(txn, value);
      txn.unsynced = *is_ordered;
    }
    then(stored);
  });
  const auto record = std::make_shared<Buffer>(encode(txn.transactional_id, value));
  log().route().dispatch([state_log = log_->core(), next, record, is_ordered, done] {
    if (!share_journal(*state_log, next))
      return ShardAppend::start(*state_log, std::move(*record), done, AppendSync::kNow);
    const auto on_durable = [is_ordered, done](const Status& stored) {
      if (!*is_ordered) done(stored);
    };
    *is_ordered =
        append_in_order(*state_log, std::move(*record), next, AppendSync::kDeferred, on_durable);
    if (*is_ordered) done({});
  });
}

void StateWriter::confirm_leadership(const std::string& transactional_id, const Then& then) {
  if (!log_->epoch()) return then({});
  const Result<TxnMetadata*> found = table_.find_or_add(transactional_id);
  if (!found.ok()) return then(found.status());
  TxnMetadata& txn = **found;
  const Then stored = table_.begin_request(txn, then);
  if (txn.record.producer_id != kNoProducerId) return store(txn, txn.record, stored);
  const std::string key = encode_txn_log_key(transactional_id);
  RecordBatchBuilder tombstone;
  tombstone.add({.timestamp_ms = context_.now_ms(), .key = key});
  append(std::move(tombstone).finish(), stored);
}

bool StateWriter::has_old_epoch(const TransactionalProducer& producer) const {
  const auto found = table_.all().find(producer.transactional_id);
  if (found == table_.all().end()) return false;
  const TxnLogValue& record = found->second.record;
  return producer.identity.id == record.producer_id &&
         producer.identity.epoch < record.producer_epoch;
}

}  // namespace oncelog
