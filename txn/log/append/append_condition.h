// The rules of AppendOptions::expected_offset.
//
// THREADS  the shard's driver.
#pragma once

#include <functional>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/append/log_writer.h"
#include "txn/log/state/log_metadata.h"

namespace oncelog {

/// Whether the accepted end is `expected`, and no transaction can still add a marker.
bool meets_condition(const LogWriter& writer, Offset expected);

/// Passes the error for a condition that is not met to `refuse`. A conflict waits until the
/// accepted appends have settled, so that it reports no end that a failed write could take back.
void explain_unmet_condition(LogWriter& writer, const LogMetadata& metadata, Offset expected,
                             std::function<void(Error)> refuse);

}  // namespace oncelog
