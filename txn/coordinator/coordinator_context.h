// The services that the partitions of a coordinator share.
//
// THREADS  the control shard's driver.
#pragma once

#include <cstdint>
#include <functional>

#include "oncelog/result.h"
#include "oncelog/transaction_coordinator.h"

#include "txn/coordinator/data_partitions.h"
#include "txn/coordinator/pending_work.h"
#include "txn/store/store_core.h"

namespace oncelog {

template <class T>
using ResultCallback = std::function<void(Result<T>)>;

struct CoordinatorContext {
  StoreCore& store;
  const CoordinatorOptions& options;
  PendingWork& work;
  DataPartitions& partitions;
  std::function<void(ResultCallback<ProducerId>)> next_producer_id;
  std::int64_t timeout_ms = -1;  ///< of each wait of a call; negative: none

  TimestampMs now_ms() const { return store.clock().wall_ms(); }
};

}  // namespace oncelog
