// Describes an open log for `Log::state` and for metrics.
//
// THREADS  the shard's driver.
#pragma once

#include "oncelog/log_state.h"
#include "oncelog/result.h"

#include "txn/append/log_tail.h"
#include "txn/checkpoint/derived_file_writer.h"
#include "txn/log/log_gauges.h"
#include "txn/maintenance/compactor.h"
#include "txn/segment/segment_set.h"
#include "txn/state/log_lifecycle.h"
#include "txn/state/log_metadata.h"

namespace oncelog {

/// Reads the aborted transaction indexes, and returns their errors.
Result<LogState> describe_log(const LogMetadata& metadata, const SegmentSet& segments,
                              const LogTail& tail, const DerivedFileWriter& derived_files);
LogGauges measure_log(const LogMetadata& metadata, const LogLifecycle& lifecycle,
                      const SegmentSet& segments, const LogTail& tail, const Compactor& compactor);

}  // namespace oncelog
