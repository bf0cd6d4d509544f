// One append from the call to its answer: the object that goes along the path, so that the shard
// takes no memory for it.
#pragma once

#include <cstddef>
#include <cstdint>

#include "oncelog/append.h"

#include "index/producer_state.h"
#include "storage/base/short_vector.h"
#include "storage/format/batch_validator.h"
#include "txn/shard/metrics_recorder.h"

namespace oncelog {

/// LIFETIME  belongs to the side that calls, which makes it and has it back when it is answered.
/// Between `LogCore::append` and `answer` the log keeps a pointer to it.
class AppendOp {
 public:
  AppendOp() = default;
  AppendOp(const AppendOp&) = delete;
  AppendOp& operator=(const AppendOp&) = delete;
  virtual ~AppendOp() = default;

  /// Ends the append; the object may be gone when this returns. Once, by the driver.
  virtual void answer(Result<AppendResult> outcome) = 0;

  // Set by the calling thread.
  ValidatedAppend input;
  AppendOptions options;
  bool may_wait = false;  ///< the caller blocks: wait for room instead of kBusy
  /// Acknowledge once written, even on a durable log. The caller flushes the log when it needs to.
  bool defer_sync = false;

  // Set by the log when it accepts the append.
  ShortVector<ProducerInput> batches;  ///< with their final offsets
  ShortVector<std::size_t> indexed;    ///< those of them that get an index entry, ascending
  std::uint32_t aborted = 0;           ///< aborted-index entries that came with it
  Offset end = 0;                      ///< exclusive; of a retry that of the original
  bool durable = false;                ///< wants the sync, not only the write
  AppendResult result;
  StepTimer timer;
};

}  // namespace oncelog
