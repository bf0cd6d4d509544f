// Compares the records of two batches, however each was stamped, compressed and encoded.
#pragma once

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

namespace oncelog {

/// Whether the batches have the same keys, values and headers, in the same order. Null differs from
/// empty. Errors are those of RecordReader.
Result<bool> have_same_records(const RecordBatchView& one, const RecordBatchView& other,
                               const DecompressLimits& limits);

}  // namespace oncelog
