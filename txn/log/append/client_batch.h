// Builds the batch for a call that takes records.
//
// THREADS  any.
#pragma once

#include <span>

#include "oncelog/buffer.h"
#include "oncelog/io.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"

namespace oncelog {

/// A record without a timestamp gets the current time. Errors: kInvalidArgument if there is no
/// record, and kMessageTooLarge if no batch can hold them.
Result<Buffer> batch_of_records(std::span<const RecordInput> records, Clock& clock,
                                const RecordBatchOptions& options = {});

}  // namespace oncelog
