// What the batches that a truncation removes show about their producers.
//
// THREADS  one thread. Borrows the list of producers.
#pragma once

#include <unordered_map>
#include <vector>

#include "oncelog/batch_header.h"
#include "oncelog/types.h"

#include "index/producer_snapshot.h"
#include "index/producer_state.h"

namespace oncelog {

class RemovedBatches {
 public:
  /// `known` has the log's producers before the truncation, sorted by id.
  explicit RemovedBatches(const ProducerList& known) : known_(&known) {}

  /// Call in offset order.
  void add(const BatchHeader& header);

  /// Whether the producer of an added batch had expired.
  bool has_expired_producer() const { return has_expired_producer_; }
  bool has_marker_of(ProducerId id) const;
  /// The producers in `kept` that may have expired before a removed batch used their id again, and
  /// whose cached batches in `known` no longer show it.
  std::vector<ProducerId> possibly_reused(const ProducerState& kept) const;
  /// Whether an added batch starts the producer's sequence again, in the epoch of `kept`.
  bool restarts_after(ProducerId id, const ProducerEntry& kept) const;

 private:
  /// A producer's data batches in the epoch of its first removed one.
  struct Removed {
    bool has_marker = false;
    ProducerEpoch epoch = kNoProducerEpoch;
    ProducerBatch first;
    ProducerBatch last;
    bool restarts = false;
  };

  const ProducerList* known_;
  std::unordered_map<ProducerId, Removed> removed_;
  bool has_expired_producer_ = false;
};

}  // namespace oncelog
