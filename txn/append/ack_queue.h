// Who waits for what of a log: appends for their durability, retries for their original, flushes
// for the disk, long polls for readable offsets.
//
// INVARIANTS  I6; successes of appends come in offset order.
// THREADS  the shard's driver; answers are called there.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "oncelog/append.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/ring_queue.h"
#include "storage/segment/watermarks.h"
#include "txn/append/append_op.h"
#include "txn/segment/read_view.h"
#include "txn/state/log_tasks.h"

namespace oncelog {

class AckQueue {
 public:
  explicit AckQueue(Offset acked_end) : acked_end_(acked_end) {}

  /// Accepted appends that are written, in offset order.
  void add_append(AppendOp& append) { appends_.push_back(&append); }
  /// Retries of earlier appends.
  void add_duplicate(AppendOp& duplicate) { duplicates_.emplace(duplicate.end, &duplicate); }
  void add_flush(Offset end, Done done) { flushes_.emplace_back(end, std::move(done)); }
  /// Who gave up waiting is still in the list: behind `kPollsMax` others it is answered kBusy.
  void add_poll(Offset offset, Isolation isolation, Done ready);
  static constexpr std::size_t kPollsMax = 10'000;

  /// Answers everything that `watermarks` and `marks` satisfy.
  void advance(const Watermarks& watermarks, const Marks& marks);
  /// Answers appends, retries and flushes with an error.
  void fail(const Error& error);
  /// Answers long polls with an error.
  void fail_polls(const Error& error);

  /// The log was loaded anew and ends here. REQUIRES: no append, retry or flush is waiting.
  void restart(Offset acked_end) { acked_end_ = acked_end; }
  /// Everything below was answered with success (or was there when the log was loaded).
  Offset acked_end() const { return acked_end_; }

 private:
  struct Poll {
    Offset offset;
    Isolation isolation;
    Done ready;
  };
  void answer(AppendOp& append, const Watermarks& watermarks, Offset log_start);

  Offset acked_end_;
  RingQueue<AppendOp*> appends_;
  std::multimap<Offset, AppendOp*> duplicates_;
  std::vector<std::pair<Offset, Done>> flushes_;
  std::deque<Poll> polls_;
};

}  // namespace oncelog
