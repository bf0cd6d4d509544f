// The components that producers and consumers use.
#pragma once

#include <memory>

#include "oncelog/offset_store.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

namespace oncelog {

/// A store with open logs, and the optional components built on it.
struct Backend {
  std::shared_ptr<Store> store = nullptr;
  std::shared_ptr<TransactionCoordinator> coordinator = nullptr;  ///< required by producers
  std::shared_ptr<OffsetStore> offsets = nullptr;  ///< required to commit or read offsets
};

}  // namespace oncelog
