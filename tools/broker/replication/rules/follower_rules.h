// A follower's rules: how to change its log for each response of the leader. They do no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/log.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog::tools::broker {

struct LogRange {
  Offset start = 0;
  Offset end = 0;
};

struct LogRepair {
  enum class Kind : std::uint8_t {
    kNone,
    kTruncate,
    kRestart,  ///< remove all records
  };
  Kind kind = Kind::kNone;
  Offset offset = kNoOffset;  ///< the new log end
};

/// For a diverging epoch. `own` is the follower's `end_offset_for_epoch` of that epoch. If the logs
/// part even earlier, the next fetch gets an earlier diverging epoch.
LogRepair repair_divergence(Offset leader_epoch_end, const LeaderEpochEnd& own, Offset log_end);

/// For OFFSET_OUT_OF_RANGE. Nothing is needed if the leader's log has grown since.
LogRepair repair_range(Offset log_end, LogRange leader);

/// For a response without divergence. A leader forgets the epochs below its log start offset, so it
/// cannot tell whether a log that ends there has diverged. Such a log restarts, unless it is
/// committed or `ends_in_leader_epoch`.
LogRepair repair_unverified(const LogOffsets& own, bool ends_in_leader_epoch, Offset leader_start);

struct AppendPlan {
  LogRepair first = {};               ///< needed if the first batch begins below the log end
  std::span<std::byte> batches = {};  ///< can be empty
  Offset gap = kNoOffset;             ///< the first offset past the log end that the batches skip
  bool is_compacted = false;          ///< there is a gap, or a batch lacks records
};
/// Selects the batches of a response that one append can take; the rest is fetched again. A Java
/// leader ends a response in the middle of a batch.
///
/// Errors: kCorruptBatch if the first whole batch has an invalid header or a legacy format.
Result<AppendPlan> plan_append(std::span<std::byte> records, LogRange log, Offset leader_start,
                               std::int64_t segment_bytes);

/// The offsets that a follower adopts from a response that neither failed nor diverged.
struct AdoptedOffsets {
  Offset log_start = kNoOffset;
  Offset high_watermark = kNoOffset;
};
AdoptedOffsets adopt_offsets(AdoptedOffsets own, AdoptedOffsets leader, Offset log_end);

}  // namespace oncelog::tools::broker
