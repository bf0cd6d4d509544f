// The state of one append from its call to its completion. Every step uses this one object, so the
// shard allocates only for an append of several batches, or for a duplicate.
#pragma once

#include <cstddef>
#include <cstdint>

#include "oncelog/append.h"

#include "index/producer_state.h"
#include "storage/base/linked_queue.h"
#include "storage/base/short_vector.h"
#include "storage/format/batch_validator.h"
#include "storage/writer/append_list.h"
#include "txn/shard/append_budget.h"
#include "txn/shard/metrics_recorder.h"

namespace oncelog {

/// Whether max.message.bytes and segment.bytes limit the size of a batch.
enum class BatchLimit : std::uint8_t { kOfLog, kNone };

/// LIFETIME  the caller creates and owns it. The log keeps a pointer to it from `LogCore::append`
/// until it completes.
/// For a retry, `end` is that of the original append.
class AppendOp : public QueuedWrite {
 public:
  AppendOp() = default;
  AppendOp(const AppendOp&) = delete;
  AppendOp& operator=(const AppendOp&) = delete;
  virtual ~AppendOp() = default;

  /// Completes the append, and may destroy this object. Called exactly once.
  virtual void complete(Result<AppendResult> outcome) = 0;

  /// The memory that it counts with, until its bytes are written.
  std::int64_t memory_bytes() const {
    return static_cast<std::int64_t>(bytes.size()) + kAppendOverheadBytes;
  }

  // Set by the calling thread, as are the `bytes`.
  ValidatedAppend input;  ///< the log assigns the offsets and leader epochs of its batches
  AppendOptions options;
  bool may_wait : 1 = false;  ///< the caller blocks: wait for room instead of kBusy
  /// Acknowledge once written or staged, even on a durable log. The caller makes it durable later.
  bool defer_sync : 1 = false;
  bool checks_timestamps : 1 = true;  ///< against message.timestamp.{before,after}.max.ms
  BatchLimit limit = BatchLimit::kOfLog;
  bool needs_validation = false;  ///< `input` is not set yet

  // Set by the log when it accepts the append.
  bool durable = false;              ///< acknowledged after the sync instead of the write
  std::uint32_t aborted = 0;         ///< number of transaction index entries that it added
  ShortVector<std::size_t> indexed;  ///< the batches that get an index entry, ascending
  AppendOp* next = nullptr;          ///< while it waits to be accepted
  AppendResult result;
  StepTimer timer;
};

/// Every element of a log's `AppendList` is an `AppendOp`.
inline AppendOp& op_of(QueuedWrite& write) {
  return static_cast<AppendOp&>(write);  // NOLINT(cppcoreguidelines-pro-type-static-cast-downcast)
}

using AppendQueue = LinkedQueue<AppendOp, &AppendOp::next>;

}  // namespace oncelog
