// Compares logs with their bucket, before their first append or election.
#pragma once

#include <memory>
#include <span>

#include "txn/log/log_core.h"
#include "txn/log/remote/remote_services.h"

namespace oncelog {

/// Blocks while the bucket keeps responding. After 2 s without a response, or 10 s if a log awaits
/// the bucket, the comparisons continue in the background. Failures are events, and
/// `Log::sync_remote` repeats the comparison. If the logs `are_created`, only those that await the
/// bucket are compared.
void compare_opened_logs(RemoteServices& services,
                         std::span<const Result<std::shared_ptr<LogCore>>> opened,
                         bool are_created = false);

}  // namespace oncelog
