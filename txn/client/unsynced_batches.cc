// A partition's unsynced batches.
#include "txn/client/unsynced_batches.h"

#include <algorithm>
#include <utility>

namespace oncelog {

void UnsyncedBatches::add(Batch batch) {
  size_bytes_ += batch.bytes.size();
  batches_.push_back(std::move(batch));
}

std::span<const UnsyncedBatches::Batch> UnsyncedBatches::from(Sequence next_sequence) const {
  return {std::ranges::find(batches_, next_sequence, &Batch::base_sequence), batches_.end()};
}

}  // namespace oncelog
