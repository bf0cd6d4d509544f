// A fast check of the record framing in a batch v2, for callers that need no field values.
#pragma once

#include <cstddef>
#include <span>

#include "oncelog/batch_header.h"

namespace oncelog {

/// True if the uncompressed `records` are exactly `header.record_count` well-formed records whose
/// offsets increase within the batch. False also for rare valid encodings, such as a length below
/// -1: use RecordReader to decide and to get an error message. Does not allocate.
bool skim_records(std::span<const std::byte> records, const BatchHeader& header) noexcept;

}  // namespace oncelog
