// What a broker knows about the contents of its own replica. health_rules.h has the consequences.
//
// A replica is damaged if a check failed. It is incomplete if it may lack committed records: it was
// missing or damaged at startup, its journal lost entries, or it is being copied. Both states
// survive a restart. A broker whose partitions all have other replicas accepts a journal loss by
// itself.
//
// The checks:
// * At startup: segment sizes, last batches, transaction indexes and leader epochs against the
//   sidecar, and every batch after the sidecar's offset. EIO counts as corruption. The offset
//   checkpoints are compared with a second copy, unless another broker program, `repair --cut` or
//   `--accept-loss` ran since. Without a valid sidecar every batch is checked, and any offset gap
//   counts as corruption, so a compacted replica is copied again.
// * In a fetch: base offsets and leader epochs, and once the whole of a sealed segment with an
//   offset gap. CRCs are checked if the bytes come from the disk, readers keep asking for one
//   offset, or a follower is out of sync.
// * When a follower appends: CRCs, and that there is no offset gap unless the topic is compacted or
//   sets cleanup.policy.
// * In the background: every batch and index, read from the device.
//
// Only a segment's summary in the sidecar is certain to reveal a changed base offset or leader
// epoch, or a segment that ends at an earlier batch. After a crash the newest batches have none, so
// they are checked for gaps and against the leader epochs. In a corrupt segment with offset gaps,
// only a truncation to its base offset is certain to succeed.
#pragma once

#include <cstdint>

namespace oncelog::tools::broker {

enum class Completeness : std::uint8_t {
  kComplete,     ///< it has all that it has ever acknowledged
  kUnconfirmed,  ///< no loss is known, but it has not met another replica since a crash
  kIncomplete,   ///< it may lack committed records, even if the metadata has it in the ISR
};

struct ReplicaHealth {
  Completeness completeness = Completeness::kComplete;
  bool is_damaged = false;  ///< until its files are replaced

  bool is_incomplete() const { return completeness == Completeness::kIncomplete; }
  bool is_sound() const { return *this == ReplicaHealth(); }
  friend bool operator==(const ReplicaHealth&, const ReplicaHealth&) = default;
};

}  // namespace oncelog::tools::broker
