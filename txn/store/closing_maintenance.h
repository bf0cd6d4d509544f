// Runs the periodic work that is due for logs that are about to be closed. Without it, a program
// that ends before the work's interval or delay has passed would never upload or free space.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "oncelog/store.h"

#include "txn/log/log_core.h"
#include "txn/shard/shard.h"

namespace oncelog {

/// Synchronizes the leaders among `logs` with their bucket. Returns the milliseconds spent, which
/// leave a fifth of `options.close_maintenance_ms` however slow the bucket is.
std::int64_t upload_before_close(const StoreOptions& options, Shard& control,
                                 const std::vector<std::shared_ptr<LogCore>>& logs);

/// Blocks for about the rest of `options.close_maintenance_ms` at most. Work that fails or does not
/// finish is due again after the next open.
void maintain_before_close(const StoreOptions& options, Shard& control,
                           const std::vector<std::shared_ptr<LogCore>>& logs,
                           std::int64_t spent_ms);

}  // namespace oncelog
