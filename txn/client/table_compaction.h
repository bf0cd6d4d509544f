// Keeps a changelog in proportion to its table. The store's own schedule cannot: it skips the
// active segment, and does not know how much of a log is still live.
//
// THREADS  `check` runs on the table's thread, and the rest on the log's shard.
#pragma once

#include <cstdint>
#include <memory>

#include "txn/log/log_core.h"

namespace oncelog {

class TableCompaction : public std::enable_shared_from_this<TableCompaction> {
 public:
  /// About the bytes that a batch header and a marker add to a transaction.
  static constexpr std::int64_t kTransactionBytes = 140;

  struct LiveState {
    std::int64_t keys = 0;
    std::int64_t bytes = 0;  ///< as records
  };

  /// Starts to compact a log of twice the live state. Waits for that at three times the state, or
  /// if `always_waits`. The log reports a failure as an event. Call it between transactions.
  void check(LogCore& log, const LiveState& live, bool always_waits);

 private:
  std::int64_t compacted_bytes(const LiveState& live) const {
    return live.bytes + live.keys * overhead_per_key_;
  }
  void run_pass(LogCore& log, const LiveState& live, int number, const Done& done);

  std::int64_t overhead_per_key_ = 0;  // batch headers and markers that compaction has to keep
  bool is_running_ = false;
  Done waiter_;
};

}  // namespace oncelog
