// Warns when a producer's records are dropped: at the close of its store, or else in its
// destructor.
//
// THREADS  the producer's, and the one that closes the store.
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "txn/client/pending_batch.h"
#include "txn/client/producer_session.h"
#include "txn/client/record_accumulator.h"

namespace oncelog {

class UnsentRecords final : public StoreClients::Client {
 public:
  /// Borrows both arguments.
  UnsentRecords(const ProducerSession& session, const RecordAccumulator& accumulator);

  void on_closing() override;
  /// `batches` are all that the producer had left, with their outcomes.
  void on_destroyed(const std::vector<PendingBatch>& batches);

 private:
  void warn(std::size_t records, const std::string& cause, bool delivers_events) const;

  const ProducerSession& session_;
  const RecordAccumulator& accumulator_;
  std::atomic<std::size_t> reported_{0};
  std::optional<StoreClients::Registration> registration_;
};

}  // namespace oncelog
