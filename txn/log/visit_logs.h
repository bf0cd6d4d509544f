// Reads the state of logs from another shard.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "txn/log/log_core.h"
#include "txn/shard/shard.h"

namespace oncelog {

/// Calls `visit` with each log and its index on that log's shard, possibly concurrently, and then
/// `then` on `origin`. If `origin` owns all the logs, that happens before this function returns.
/// Only the driver of `origin` may call this.
void visit_logs(Shard& origin, const std::vector<std::shared_ptr<LogCore>>& logs,
                std::function<void(LogCore&, std::size_t)> visit, Shard::Message then);

}  // namespace oncelog
