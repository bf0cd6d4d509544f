// Reports the records that a producer has accepted and cannot store: at the close of its store, or
// else in its destructor. Each report is a warning. Outside a transaction, it also fails the close.
//
// THREADS  the producer's, and the one that closes the store.
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>
#include <vector>

#include "txn/client/pending_batch.h"
#include "txn/client/producer_session.h"

namespace oncelog {

class UnsentRecords final : public StoreClients::Client {
 public:
  /// Borrows `session`.
  explicit UnsentRecords(const ProducerSession& session);

  /// The records whose `send` has returned, and whose outcome no call has reported. A close still
  /// completes those that are `submitted` to their logs.
  void set_count(std::size_t buffered, std::size_t submitted) {
    buffered_.store(buffered, std::memory_order_relaxed);
    submitted_.store(submitted, std::memory_order_relaxed);
  }
  Status on_closing() override;
  /// `batches` are all that the producer had left, with their outcomes.
  void on_destroyed(const std::vector<PendingBatch>& batches);

 private:
  Error describe(std::size_t records, Error cause) const;

  const ProducerSession& session_;
  std::atomic<std::size_t> buffered_{0};
  std::atomic<std::size_t> submitted_{0};
  std::atomic<std::size_t> reported_{0};
  std::optional<StoreClients::Registration> registration_;
};

}  // namespace oncelog
