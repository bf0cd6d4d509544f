// Answers a batch that has the producer id, epoch and sequences of an earlier one. It is a retry
// only if it also has that batch's records; this is rule A in
// recovery/analysis/producer_recovery.h.
//
// Such batches are rare, so an append keeps nothing for this. The checker waits until the original
// is written, and then reads and compares it in one of the log's tasks. Later appends go on
// meanwhile. A log runs one comparison at a time, and a shard has two threads for them, which
// limits the memory for decoding. A batch that waits for its turn holds only its own bytes.
//
// A batch before its producer's last five gets here by its hash, or by the original's placeholder.
// It is a retry only if the hashes are equal, so with a placeholder the checker hashes the
// original.
//
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <functional>
#include <list>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/producer_state.h"
#include "txn/log/append/append_op.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/read/log_reader.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/task.h"

namespace oncelog {

class DuplicateChecker {
 public:
  DuplicateChecker(const LogContext& log, LogWriter& writer, const LogReader& reader)
      : log_(log), writer_(writer), reader_(reader) {}

  /// Completes `op` once that is decided and the original has the durability that `op` asks for.
  /// REQUIRES: the log is open, and `op` is a client's validated batch.
  void add(AppendOp& op, const DuplicateBatch& original);

 private:
  enum class Finding : std::uint8_t { kSame, kDifferent, kGone };

  bool has_hash_of(const AppendOp& op, const DuplicateBatch& original) const;
  Task<Status> check(AppendOp& op, DuplicateBatch original);
  bool is_among_last_five(const BatchHeader& header) const;
  Task<Result<Finding>> compare_in_turn(const AppendOp& op, DuplicateBatch original, bool by_hash);
  Result<Finding> compare(const AppendOp& op, const DuplicateBatch& original) const;
  Result<Finding> compare_hashes(const AppendOp& op, const DuplicateBatch& original) const;
  void acknowledge(AppendOp& op, const DuplicateBatch& original);

  const LogContext log_;
  LogWriter& writer_;
  const LogReader& reader_;
  bool is_comparing_ = false;
  std::list<std::function<void()>> waiting_;  // for their turn
};

}  // namespace oncelog
