// Completes the calls that wait on a log: the appends in its writer's list, retries that wait for
// their original append, and flushes.
//
// INVARIANTS  I6: an acknowledged batch has the requested durability. Appends succeed in offset
//   order.
// THREADS  the shard's driver, which also runs the completions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "oncelog/append.h"
#include "oncelog/log_options.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/segment/watermarks.h"
#include "txn/log/append/append_op.h"
#include "txn/log/segment/read_view.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

enum class FlushKind : std::uint8_t {
  kSegments,  ///< synced in the segment files
  kDurable,   ///< synced there or in the journal
};

class AckQueue {
 public:
  explicit AckQueue(Offset acked_end) : acked_end_(acked_end) {}

  /// Adds a retry of an earlier append.
  void add_duplicate(AppendOp& duplicate) {
    retries().duplicates.emplace(duplicate.end, &duplicate);
  }
  /// Calls `done` once the batches below `end` can be read at Isolation::kLogEnd.
  void when_written(Offset end, Done done) {
    retries().awaiting_write.emplace(end, std::move(done));
  }
  /// Calls `done` once the appends below `end` are acknowledged, which may be at once.
  void when_acknowledged(Offset end, Done done) {
    if (end <= acked_end_) return done({});
    retries().awaiting_ack.emplace(end, std::move(done));
  }
  void add_flush(Offset end, Done done, FlushKind kind = FlushKind::kSegments) {
    flushes_.push_back({end, kind, std::move(done)});
  }

  /// The log start offset to report for a tiered log; kUnlimited for any other.
  void set_remote_start(Offset start) { remote_start_ = start; }
  /// The log start offset for the result of an append.
  Offset log_start(LocalStart local) const;

  /// Completes every call that `watermarks` and `offsets` satisfy.
  void advance(AppendList& appends, const Watermarks& watermarks, const OffsetSnapshot& offsets);
  /// Fails all appends, retries and flushes.
  void fail(AppendList& appends, const Error& error);

  /// Continues at the end of a reloaded log. REQUIRES: no retry or flush is waiting.
  void restart(Offset acked_end);
  /// The end of the appends that were acknowledged, or that `advance` would now acknowledge.
  Offset due_end(const AppendList& appends, const Watermarks& watermarks) const;

 private:
  struct Flush {
    Offset end;
    FlushKind kind;
    Done done;
  };
  struct Retries {
    std::multimap<Offset, AppendOp*> duplicates;
    std::multimap<Offset, Done> awaiting_write;
    std::multimap<Offset, Done> awaiting_ack;
  };
  Retries& retries();
  void advance_retries(const Watermarks& watermarks, LocalStart start);
  void acknowledge(AppendOp& append, const Watermarks& watermarks, LocalStart start);

  Offset acked_end_;
  Offset remote_start_ = kUnlimited;
  std::unique_ptr<Retries> retries_;  // null until the first, so that an append reads less memory
  std::vector<Flush> flushes_;
};

}  // namespace oncelog
