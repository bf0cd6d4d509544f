// Batches that repeat the producer id, epoch and sequences of an earlier one.
#pragma once

#include <cstddef>
#include <span>

#include "oncelog/log.h"
#include "oncelog/log_state.h"

#include "storage/sim/random.h"

namespace oncelog::torture {

/// The last offset of a batch that the log remembers for the present use of its producer id, or
/// kNoOffset if the drawn producer has none.
Offset draw_cached_batch(const LogState& state, sim::Random& random);
/// Whether a fetch returns the batch with all its records.
Result<bool> is_stored_whole(Log& log, const BatchHeader& header);
/// Builds the batch again as a client may, with a new timestamp and any codec. Unless
/// `keeps_records`, the key, the value or the headers of one record differ.
Buffer rebuild_batch(std::span<const std::byte> original, bool keeps_records, TimestampMs now_ms,
                     sim::Random& random);

}  // namespace oncelog::torture
