// Keeps a table from opening with only a part of its state.
//
// THREADS  any thread outside a callback; calls block.
#pragma once

#include <memory>

#include "txn/store/store_core.h"

namespace oncelog {

/// kDamaged if the changelog has lost records, until an operator accepts that. Otherwise stores its
/// start, which later calls compare with.
Status check_changelog_is_whole(StoreCore& store, const std::shared_ptr<LogCore>& log);

}  // namespace oncelog
