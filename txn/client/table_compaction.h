// Keeps a changelog in proportion to its table. The store's own schedule cannot: it skips the
// active segment, and does not know how much of a log is still live.
//
// THREADS  the public functions run on the table's thread, and the rest on the log's shard.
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

  explicit TableCompaction(FileSystem& files) : files_(files) {}

  /// Learns the overhead from `kept`, the records that earlier passes have left below `cleaned_to`.
  void on_restored(const LogCore& log, Offset cleaned_to, const LiveState& kept);
  /// Starts to compact a log of twice the live state, or a smaller one if space is short. Waits for
  /// that at three times the state, if space is short, or if `always_waits`. The log reports a
  /// failure as an event. Call it between transactions.
  void check(LogCore& log, const LiveState& live, bool always_waits);

 private:
  std::int64_t compacted_bytes(const LiveState& live) const {
    return live.bytes + live.keys * overhead_per_key_;
  }
  void warn_of_growth(const LogCore& log, std::int64_t bytes, const LiveState& live);
  bool needs_next_pass(const LiveState& live, int number, std::int64_t left);
  void run_pass(LogCore& log, const LiveState& live, int number, const Done& done);

  FileSystem& files_;
  std::int64_t overhead_per_key_ = 0;  // batch headers and markers that compaction has to keep
  bool is_running_ = false;
  bool has_warned_ = false;
  Done waiter_;
};

}  // namespace oncelog
