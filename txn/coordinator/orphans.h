// Orphans: interrupted transactions that are open in a partition which their record does not list.
// Only deferred syncs cause them, so a replicated coordinator has none. See
// docs/reference/transactions.md#crash-safety.
//
// THREADS  the control shard's driver.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/partition_coordinator.h"
#include "txn/store/store_watcher.h"

namespace oncelog {

class Orphans {
 public:
  explicit Orphans(const CoordinatorContext& context) : context_(context) {}

  /// Finds the orphans of logs that have been opened.
  void collect(const std::vector<WatchedLog>& logs,
               const std::vector<std::shared_ptr<PartitionCoordinator>>& coordinators);
  /// Those that cannot be resolved now are kept for the next call.
  void resolve_all(const std::shared_ptr<Pass>& pass);
  /// Fails with kIo if one was kept.
  Status check_resolved() const;

 private:
  struct Orphan {
    std::weak_ptr<PartitionCoordinator> coordinator;
    std::string transactional_id;
    ProducerId producer_id = kNoProducerId;
    TopicPartition partition;
  };
  void resolve(const Orphan& orphan, const Then& resolved);

  const CoordinatorContext& context_;
  std::vector<Orphan> unresolved_;  // and not being resolved
};

}  // namespace oncelog
