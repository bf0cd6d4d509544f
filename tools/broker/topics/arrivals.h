// Notifies the fetches that wait for a partition's new records.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "oncelog/log.h"
#include "oncelog/types.h"

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// Keeps at most one long poll per isolation level, however many fetches wait or time out.
///
/// THREADS  the loop's.
class Arrivals : public std::enable_shared_from_this<Arrivals> {
 public:
  using Ticket = std::uint64_t;

  Arrivals(Loop& loop, std::shared_ptr<Log> log) : loop_(loop), log_(std::move(log)) {}

  /// Calls `arrived` once, in a later task, when the visible end passes `seen` or the log closes.
  /// The call can be spurious.
  Ticket wait(Isolation isolation, Offset seen, std::function<void()> arrived);
  /// Cancels a wait. Does nothing if `arrived` was called.
  void cancel(Isolation isolation, Ticket ticket);

 private:
  struct Readers {
    std::map<Ticket, std::function<void()>> waiting;
    bool is_polling = false;  // the log will call
  };
  Readers& readers(Isolation isolation);
  void notify(Isolation isolation);

  Loop& loop_;
  const std::shared_ptr<Log> log_;
  std::array<Readers, 2> readers_;  // of uncommitted, of committed records
  Ticket last_ = 0;
};

/// The end of the records that a reader may see.
inline Offset visible_end(const LogOffsets& offsets, Isolation isolation) {
  if (isolation == Isolation::kAcknowledged) return offsets.acknowledged_end;
  return isolation == Isolation::kReadCommitted ? offsets.last_stable : offsets.high_watermark;
}

}  // namespace oncelog::tools::broker
