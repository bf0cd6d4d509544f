// The logs that wait for journal frames, in the order of their entries, and the barriers between
// them. The entries after a barrier (`fence`) depend on other logs' entries before it.
//
// Frames become durable in order, so a barrier costs nothing while the journal works. After a
// failure the logs write and sync their own segments instead, and only the barriers keep that
// order.
//
// INVARIANTS  J10 (docs/internals/recovery.md#journal-invariants): nothing after a barrier is
// written to a segment until everything before it is durable.
// THREADS  the shard's driver only.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/ring_queue.h"
#include "storage/journal/journal_log.h"

namespace oncelog {

class FrameWaiters {
 public:
  void add(std::uint64_t frame, JournalLog& log, const LogMark& end) {
    waiting_.push_back({frame, &log, end});
  }
  /// `passed` may be null. It gets an error if something before the barrier is lost.
  void add_fence(std::uint64_t frame, std::function<void(Status)> passed);
  bool empty() const { return waiting_.empty() && syncing_.empty(); }

  void on_durable(std::uint64_t frame);
  /// No further frame will become durable. Call again whenever a log has synced or failed.
  void fall_back();

 private:
  struct Waiter {
    std::uint64_t frame = 0;
    JournalLog* log = nullptr;  // null for a barrier
    LogMark end;
  };
  Waiter take_next();
  void pass_fence(const Status& outcome);
  void collect_syncs();

  RingQueue<Waiter> waiting_;
  RingQueue<std::function<void(Status)>> fences_;  // the callbacks of the barriers in `waiting_`
  std::vector<Waiter> syncing_;                    // logs that were told to sync
  Status loss_;                                    // one of them failed
  bool is_past_loss_ = false;                      // and a barrier has followed
};

}  // namespace oncelog
