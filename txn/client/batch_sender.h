// Appends a producer's closed batches, and reports their outcomes to the callbacks.
#pragma once

#include <cstdint>
#include <exception>
#include <span>
#include <vector>

#include "txn/client/pending_batch.h"
#include "txn/client/producer_session.h"
#include "txn/client/transaction_writes.h"

namespace oncelog {

class BatchSender {
 public:
  /// Both must outlive the sender.
  BatchSender(ProducerSession& session, TransactionWrites& writes)
      : session_(session), writes_(writes) {}

  /// Blocks until each batch has an outcome. If `ProducerOptions::reopen` throws, fails the
  /// remaining batches and returns the exception.
  /// REQUIRES: at most one batch per partition.
  [[nodiscard]] std::exception_ptr deliver(std::vector<PendingBatch>& batches);
  /// How often the logs of the transaction, or else of the batches in flight, have been reloaded.
  std::uint64_t count_recoveries() const;

 private:
  Status try_to_send();

  ProducerSession& session_;
  TransactionWrites& writes_;
  std::span<PendingBatch> in_flight_;  // during `deliver`, including those with an outcome
};

/// Runs all callbacks, and returns the first exception that one of them threw.
[[nodiscard]] std::exception_ptr run_callbacks(const std::vector<PendingBatch>& batches);

}  // namespace oncelog
