// Conversion of legacy message sets (magic 0 and 1).
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <span>

#include "oncelog/buffer.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"

namespace oncelog {

/// Converts a message set to one v2 batch, the only format that a log accepts. Keys, values and
/// timestamps are preserved, and the codec is that of the first message.
///
/// Errors:
/// - kCorruptBatch: invalid checksum or compression, or not a complete message set.
/// - kInvalidRecord: a record is malformed, or there are none.
/// - kMessageTooLarge: `limits` is exceeded.
Result<Buffer> convert_message_set(std::span<const std::byte> messages,
                                   const DecompressLimits& limits = {});

}  // namespace oncelog
