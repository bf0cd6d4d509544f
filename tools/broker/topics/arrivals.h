// Tells those who wait for a partition's new records.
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

/// What is asked of the log cannot be taken back, so one question at a time is on its way for each
/// isolation, however many readers wait and give up.
///
/// THREADS  the loop's.
class Arrivals : public std::enable_shared_from_this<Arrivals> {
 public:
  using Ticket = std::uint64_t;

  Arrivals(Loop& loop, std::shared_ptr<Log> log) : loop_(loop), log_(std::move(log)) {}

  /// Calls `arrived` once, later, when what readers may see has passed `seen`, or the log is
  /// closed. Now and then it comes for nothing.
  Ticket wait(Isolation isolation, Offset seen, std::function<void()> arrived);
  /// Nobody waits any more. Fine when `arrived` was called.
  void leave(Isolation isolation, Ticket ticket);

 private:
  struct Readers {
    std::map<Ticket, std::function<void()>> waiting;
    bool asked = false;  // the log will call
  };
  Readers& readers(Isolation isolation);
  void tell(Isolation isolation);

  Loop& loop_;
  const std::shared_ptr<Log> log_;
  std::array<Readers, 2> readers_;  // of uncommitted, of committed records
  Ticket last_ = 0;
};

/// Up to where readers may see.
inline Offset visible_end(const LogOffsets& offsets, Isolation isolation) {
  if (isolation == Isolation::kAcknowledged) return offsets.acknowledged_end;
  return isolation == Isolation::kReadCommitted ? offsets.last_stable : offsets.high_watermark;
}

}  // namespace oncelog::tools::broker
