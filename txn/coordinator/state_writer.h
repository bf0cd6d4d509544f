// Writes the records of one partition of the transaction log, and applies them when they commit.
//
// THREADS  the control shard's driver, on which every `then` runs too.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/decision_writer.h"
#include "txn/coordinator/transaction_table.h"
#include "txn/log/leader_log.h"

namespace oncelog {

class StateWriter {
 public:
  StateWriter(const CoordinatorContext& context, std::shared_ptr<LeaderLog> log,
              TransactionTable& table)
      : context_(context), log_(std::move(log)), table_(table) {}

  const LogCore& log() const { return *log_->core(); }
  LogCore& log() { return *log_->core(); }
  CoordinatorEpoch coordinator_epoch() const;
  Buffer encode(std::string_view transactional_id, const TxnLogValue& value) const;

  /// An upper bound on the size of that batch, also once the transaction is decided.
  static std::int64_t batch_bytes_max(std::string_view transactional_id, const TxnLogValue& value);
  /// Retriable errors become kCoordinatorNotAvailable. Any other error except kMessageTooLarge
  /// becomes kNotCoordinator and fails the table.
  void append(Buffer bytes, Then then, AppendSync sync = AppendSync::kNow);
  /// As `append`, with the markers that can share its journal frame.
  void append_decision(const std::shared_ptr<DecisionWrite>& write, Then then);
  /// T1: the record takes effect when its append succeeds. REQUIRES: a change is in progress.
  void store(TxnMetadata& txn, TxnLogValue value, Then then, AppendSync sync = AppendSync::kNow);
  /// As `store`, but it is enough that no later append to `next` can become durable first.
  void store_before(TxnMetadata& txn, const TxnLogValue& value, const LogCores& next,
                    const Then& then);

  /// A coordinator that has missed an election has old state, but cannot commit a record. So in a
  /// cluster, this stores the id's record again, or a tombstone if it has none.
  /// REQUIRES: no change is in progress.
  void confirm_leadership(const std::string& transactional_id, const Then& then);
  /// For a request that seems to be a retry. In version 1, it could also belong to the next
  /// transaction, which a successor of this coordinator has begun.
  void confirm_retry(const TransactionalProducer& producer, const Then& then) {
    producer.transaction_version < 2 ? confirm_leadership(producer.transactional_id, then)
                                     : then({});
  }
  /// Passes `why` to `done`. Such errors are fatal to clients, so if a successor might accept the
  /// request, the leadership is confirmed first.
  template <class AnyDone>
  void refuse(const TransactionalProducer& producer, const Error& why, const AnyDone& done) {
    if (has_old_epoch(producer)) return done(why);
    confirm_leadership(producer.transactional_id, [why, done](const Status& confirmed) {
      done(confirmed.ok() ? why : confirmed.error());
    });
  }

 private:
  bool has_old_epoch(const TransactionalProducer& producer) const;
  Then track(Then then);

  const CoordinatorContext& context_;
  const std::shared_ptr<LeaderLog> log_;
  TransactionTable& table_;
};

}  // namespace oncelog
