// Checks producer snapshots against the batches below them.
//
// A snapshot may have more state than the log, because retention and compaction remove batches
// without rewriting snapshots. It may also have less: producers expire, and a state that was
// rebuilt can lack the batches below the log start offset. It is wrong only if a batch at or
// above that offset contradicts it.
//
// THREADS  a value; one thread.
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "index/producer_snapshot.h"
#include "recovery/analysis/replay.h"

namespace oncelog {

/// Why a snapshot is wrong, and the offset of the batch that contradicts it.
struct SnapshotFault {
  std::string what;
  Offset offset = kNoOffset;
};

class SnapshotCheck {
 public:
  /// Whether a batch of the log holds an offset.
  using IsCovered = std::function<Result<bool>(Offset offset)>;

  explicit SnapshotCheck(Offset log_start) : log_start_(log_start) {}

  void add(const ScannedBatch& batch);
  /// The errors in a snapshot taken at the offset that the replay has reached. Do not call it if a
  /// segment is missing, because the log then cannot confirm the snapshot.
  Result<std::vector<SnapshotFault>> contradictions(const ProducerList& snapshot,
                                                    const IsCovered& is_covered) const;

 private:
  Offset log_start_;
  /// Snapshots have no completed transactions, so the replay keeps none.
  Replay replay_{{.producers = {}, .high_watermark = std::numeric_limits<Offset>::max()}};
};

}  // namespace oncelog
