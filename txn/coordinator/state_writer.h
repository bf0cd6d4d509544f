// Writes the records of one partition of the transaction log, and applies them when they commit.
//
// THREADS  the control shard's driver, on which every `then` runs too.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/decision_writer.h"
#include "txn/coordinator/transaction_table.h"
#include "txn/engine/log/leader_log.h"

namespace oncelog {

class StateWriter {
 public:
  StateWriter(const CoordinatorContext& context, std::shared_ptr<LeaderLog> log,
              TransactionTable& table)
      : context_(context), log_(std::move(log)), table_(table) {}

  const LogCore& log() const { return *log_->core(); }
  CoordinatorEpoch coordinator_epoch() const;
  /// Whether a request that seems to be a retry must be stored all the same. In version 1, it looks
  /// like one of the next transaction, which a successor of this coordinator may have begun. The
  /// write then fails.
  bool must_store_retry(int transaction_version) const {
    return transaction_version < 2 && log_->epoch().has_value();
  }
  Buffer encode(std::string_view transactional_id, const TxnLogValue& value) const;

  /// Retriable errors become kCoordinatorNotAvailable. Any other error except kMessageTooLarge
  /// becomes kNotCoordinator and fails the table.
  void append(Buffer bytes, Then then, AppendSync sync = AppendSync::kNow);
  /// As `append`, with the markers that can share its journal frame.
  void append_decision(const std::shared_ptr<DecisionWrite>& write, Then then);
  /// T1: the record takes effect when its append succeeds. REQUIRES: a change is in progress.
  void store(TxnMetadata& txn, const TxnLogValue& value, const Then& then,
             AppendSync sync = AppendSync::kNow);
  /// As `store`, but it is enough that no later append to `next` can become durable first.
  void store_before(TxnMetadata& txn, const TxnLogValue& value,
                    const std::shared_ptr<LogCore>& next, const Then& then);

 private:
  Then track(Then then);

  const CoordinatorContext& context_;
  const std::shared_ptr<LeaderLog> log_;
  TransactionTable& table_;
};

}  // namespace oncelog
