// The transactional ids of `Backend::append_atomically`. A call holds one for its transaction, and
// further calls wait in order.
//
// An id is initialized when it is first needed, as by a `Producer` that defers its syncs, so the
// same recovery applies. Its lease keeps it from expiring. The id that was used last is taken
// first, because each one leaves producer state in the logs that it writes to.
//
// THREADS  the control shard's driver.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/partition_coordinator.h"

namespace oncelog {

inline constexpr std::string_view kAtomicIdPrefix = "oncelog-atomic-append-";
inline constexpr std::size_t kAtomicIdsMax = 64;

struct AtomicId {
  TransactionalProducer producer;
  std::shared_ptr<PartitionCoordinator> coordinator = nullptr;
  std::shared_ptr<IdLease> lease = nullptr;
};

class AtomicIds {
 public:
  using FindCoordinator =
      std::function<Result<std::shared_ptr<PartitionCoordinator>>(const std::string&)>;

  AtomicIds(const CoordinatorContext& context, FindCoordinator coordinator_of)
      : context_(context), coordinator_of_(std::move(coordinator_of)) {}

  /// Passes an id with an unused epoch to `taker`, perhaps before it returns. Errors: kNotOpen
  /// after `close`, and those of `ProducerRequests::init`.
  void take(ResultCallback<AtomicId*> taker);
  /// Returns an id whose epoch is unused, and whose last transaction is complete.
  void give_back(AtomicId& id);
  /// Returns an id in any other state. Initializing it again ends its transaction.
  void give_back_unfinished(AtomicId& id);
  /// Refuses later calls, and runs `idle` once the earlier ones have ended, which may be at once.
  void close(std::function<void()> idle);

 private:
  void initialize(AtomicId& id);
  void on_initialized(AtomicId& id, const Result<ProducerIdentity>& identity);
  void serve();
  void serve_at_round_end();
  ResultCallback<AtomicId*> next_taker();

  const CoordinatorContext& context_;
  const FindCoordinator coordinator_of_;
  std::deque<AtomicId> ids_;  // each is ready, failed, in use or being initialized
  std::vector<AtomicId*> ready_;
  std::vector<AtomicId*> failed_;  // the next call initializes them again
  std::size_t in_use_ = 0;
  std::size_t initializing_ = 0;
  Error last_failure_;
  std::deque<ResultCallback<AtomicId*>> takers_;  // bounded by the store's append queue
  bool is_closed_ = false;
  std::vector<std::function<void()>> idle_;
};

}  // namespace oncelog
