// Runs the periodic work that is due for logs that are about to be closed. Without it, a program
// that ends before the work's interval or delay has passed would never free any space.
#pragma once

#include <memory>
#include <vector>

#include "oncelog/store.h"

#include "txn/engine/log/log_core.h"
#include "txn/engine/shard/shard.h"

namespace oncelog {

/// Blocks for about `options.close_maintenance_ms` at most. Work that fails or does not finish is
/// due again after the next open.
void maintain_before_close(const StoreOptions& options, Shard& control,
                           const std::vector<std::shared_ptr<LogCore>>& logs);

}  // namespace oncelog
