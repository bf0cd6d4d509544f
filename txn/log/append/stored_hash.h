// Computes the content hash of a stored batch for which the log has only a placeholder.
//
// THREADS  any thread that may block.
#pragma once

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "index/recent_batches.h"
#include "txn/log/read/log_reader.h"
#include "txn/log/state/log_metadata.h"

namespace oncelog {

/// At least the default limits, because a stored batch may be older than a lower setting.
DecompressLimits limits_for_originals(const LogMetadata& metadata);

/// Reads the batch that has the producer, last offset and placeholder of `batch`.
///
/// Errors:
/// - kNotFound: the log does not have that batch with all its records.
/// - Those of a fetch and of decompression.
Result<ContentHash> read_stored_hash(const LogReader& reader, const LogMetadata& metadata,
                                     const RecentBatch& batch);

}  // namespace oncelog
