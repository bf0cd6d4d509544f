// Derives the state that an open log has after a truncation, without changing a file.
//
// Batch headers are replayed from the nearest checkpoint or producer snapshot, and checked against
// their segment's header chain. Records are read only if that check fails.
//
// THREADS  any; the call blocks, and the log must be idle.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/offset_index.h"
#include "index/sidecar.h"
#include "index/time_index.h"
#include "index/txn_index.h"
#include "recovery/plan/recover.h"

namespace oncelog {

/// A log as it is in memory. The indexes are those of its active segment.
struct RewindSource {
  const std::string& directory;
  const Sidecar& state;  ///< its producers are sorted by id
  const OffsetIndex& offset_index;
  const TimeIndex& time_index;
  const TxnIndex& txn_index;
  std::optional<Offset> stored_log_start = {};  ///< see DataDir::stored_log_start
  /// The log continues after the segments of `state`, and its producers reflect those batches too.
  bool has_later_batches = false;
};

struct RewoundLog {
  Sidecar state;  ///< with the source's log start offset, recovery point and window
  std::unique_ptr<OffsetIndex> offset_index;
  std::unique_ptr<TimeIndex> time_index;
  std::unique_ptr<TxnIndex> txn_index;
};

/// Returns the log without the batches that end at or after `offset`. Errors: I/O errors; kDamaged
/// if a corrupt batch below `offset` prevents the replay.
/// REQUIRES: `offset` is not below the first segment's base offset.
Result<RewoundLog> rewind_log(FileSystem& files, const RewindSource& source, Offset offset,
                              const RecoverOptions& options);
/// As `rewind_log`, but the log ends in this empty segment even if a gap precedes it.
/// REQUIRES: a segment has this base offset.
Result<RewoundLog> rewind_to_segment(FileSystem& files, const RewindSource& source,
                                     Offset base_offset, const RecoverOptions& options);

/// If the first segment has no snapshot, a replay up to `end` misses the producers whose batches
/// are all in deleted segments. This restores them from `known`, the state at `end` or later. It
/// omits a producer whose epoch may be that of a marker at or after `end`.
void restore_deleted_producers(const ProducerList& known, Offset first_base, Offset end,
                               const std::function<bool(ProducerId)>& has_no_later_marker,
                               ProducerState& replayed);

}  // namespace oncelog
