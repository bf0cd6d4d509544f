// Appends a producer's closed batches, and reports their outcomes to the callbacks.
#pragma once

#include <cstdint>
#include <exception>
#include <optional>
#include <vector>

#include "txn/client/batch_pipeline.h"
#include "txn/client/pending_batch.h"
#include "txn/client/producer_session.h"
#include "txn/client/transaction_writes.h"

namespace oncelog {

/// Bounds the memory for batches that are submitted or not yet durable, over all partitions.
inline constexpr std::size_t kRetainedBytesMax = 4 << 20;

class BatchSender {
 public:
  /// Both must outlive the sender.
  BatchSender(ProducerSession& session, TransactionWrites& writes)
      : session_(session), writes_(writes) {}

  /// Notes the log of this attempt in `batch`, and returns a copy to append to it.
  LogAppend prepare_append(PendingBatch& batch) const;
  /// Takes the batch and starts to append it, unless that needs `deliver`.
  bool submit(PendingBatch& batch);
  bool has_submitted() const { return !pipeline_.empty(); }
  std::size_t submitted_records() const { return pipeline_.record_count(); }
  /// Whether it is time to `deliver` the submitted batches: they fill the memory, one has failed,
  /// or a callback has waited for `linger_ms`.
  bool is_due(std::int64_t now_ns) const;
  /// Waits for the submitted batches, without retries. A partition's first batch that has failed,
  /// and all its later ones, have no outcome.
  std::vector<PendingBatch> take_submitted();
  /// Adds the submitted batches to the front of `batches`, and blocks until each has an outcome. A
  /// failure also fails the partition's later batches. If `ProducerOptions::reopen` throws, fails
  /// the batches that it was retrying and returns the exception.
  /// REQUIRES: `batches` has at most one per partition.
  [[nodiscard]] std::exception_ptr deliver(std::vector<PendingBatch>& batches);
  /// How often the logs of the transaction, or else of the batches in flight, have been reloaded.
  std::uint64_t count_recoveries() const;

 private:
  void join_submitted(std::vector<PendingBatch>& batches);
  std::exception_ptr send_round();
  Status try_to_send();
  static Result<bool> is_buried(const PendingBatch& batch);
  Status on_result(PendingBatch& batch, const Result<AppendResult>& result);

  ProducerSession& session_;
  TransactionWrites& writes_;
  BatchPipeline pipeline_;
  std::optional<std::int64_t> callbacks_since_ns_;  // of the first submitted batch that has any
  std::vector<PendingBatch*> round_;                // during `deliver`; one for each partition
};

/// Runs all callbacks, and returns the first exception that one of them threw.
[[nodiscard]] std::exception_ptr run_callbacks(const std::vector<PendingBatch>& batches);

}  // namespace oncelog
