// Describes an open log for `Log::state` and for metrics.
//
// THREADS  the shard's driver.
#pragma once

#include "oncelog/log_state.h"
#include "oncelog/result.h"

#include "txn/log/append/log_writer.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/log_gauges.h"
#include "txn/log/maintenance/compactor.h"
#include "txn/log/remote/manifest_copy.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"

namespace oncelog {

/// May read the aborted transaction indexes, and returns their errors.
Result<LogState> describe_log(const LogMetadata& metadata, const SegmentSet& segments,
                              const LogWriter& writer, const DerivedFileWriter& derived_files,
                              const LogStateParts& parts);
LogGauges measure_log(const LogMetadata& metadata, const LogLifecycle& lifecycle,
                      const SegmentSet& segments, const LogWriter& writer,
                      const Compactor& compactor);

/// For a tiered log.
void measure_tiers(const ManifestCopy& copy, const SegmentSet& segments, bool uploads,
                   LogGauges& gauges);

}  // namespace oncelog
