// Decides which transactions are open after a replay. This is the first of the two rules in
// producer_recovery.h, and the only place that applies it.
//
// THREADS  any; the call blocks.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/ongoing_txns.h"
#include "recovery/analysis/replay.h"
#include "recovery/plan/recover.h"

namespace oncelog {

/// A log whose batches were replayed up to `end`.
struct RebuiltLog {
  const std::string& directory;
  const RecoverOptions& options;
  Offset first_base = 0;                    ///< of its first segment
  std::optional<Offset> stored_start = {};  ///< its entry in the data directory's checkpoint
  Offset end = 0;
  bool has_gap = false;  ///< offsets are missing after the state from which the replay began
  /// The transactions that the running log had open at `end` or later.
  std::span<const OngoingTxn> known_open = {};
  /// Whether the running log shows that no marker will come for a transaction that is not in
  /// `known_open`. May be null.
  std::function<bool(ProducerId)> is_known_ended = nullptr;
  /// Searches the segments from the replay's `live_base` on, and sets each transaction's first
  /// offset to that of its first batch there, or to -1. Null if the replay has read every batch.
  std::function<Status(std::span<OngoingTxn>)> find_first_batches = nullptr;
};

/// Ends the transactions in `replay` that have ended, and corrects the first offsets of the others.
/// Errors: I/O errors; kDamaged or kNotFound if a decision needs a corrupt or missing segment.
Status settle_transactions(FileSystem& files, const RebuiltLog& log, Replay& replay);

}  // namespace oncelog
