// Transactional offset commits that share the flush of their transaction's decision.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"

#include "txn/engine/log/log_core.h"

namespace oncelog {

/// Where a commit that may not be durable was appended.
struct DeferredCommit {
  std::weak_ptr<LogCore> log;
  std::uint64_t loads = 0;  ///< `LogCore::loads` before the append
  bool is_durable = false;

  bool is_in(const LogCore& core) const {
    return log.lock().get() == &core && core.loads() == loads;
  }
};

/// `commit_deferred` cannot be used with such a store.
bool is_replicated(const OffsetStore& store);

/// As the blocking `OffsetStore::commit`, but returns before the commit is durable if the log is on
/// the control shard. The offsets still count as pending at once.
Result<DeferredCommit> commit_deferred(OffsetStore& store, const std::string& group,
                                       const std::vector<GroupOffset>& offsets,
                                       const OffsetCommit& how);

}  // namespace oncelog
