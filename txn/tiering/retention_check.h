// Retention together with the requests that it needs for a tiered log.
//
// A pass first deletes what it can without the bucket. If it had to keep more, a check reads the
// bucket, and a second pass follows. A check writes nothing there, so it need not wait for uploads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "txn/log/log_core.h"

namespace oncelog {

/// Runs the check if retention needs one. Blocks for at most `wait_ms`, after which the check
/// continues in the background. Returns whether there was one. Its failures are events.
bool check_for_retention(const std::shared_ptr<LogCore>& log, std::int64_t wait_ms);

/// `Log::apply_retention`. Blocks.
Result<std::size_t> run_retention(const std::shared_ptr<LogCore>& log);

/// The periodic form. For the log's driver.
void start_retention(LogCore& log);

}  // namespace oncelog
