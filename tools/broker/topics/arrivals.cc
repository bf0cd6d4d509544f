// One question to the log for all who wait.
#include "tools/broker/topics/arrivals.h"

#include <utility>

namespace oncelog::tools::broker {
namespace {

/// A failed log rejects each wait at once but can still be read, so readers would spin.
constexpr std::int64_t kFailedLogPauseMs = 100;

}  // namespace

Arrivals::Readers& Arrivals::readers(Isolation isolation) {
  return readers_[isolation == Isolation::kReadCommitted ? 1 : 0];
}

Arrivals::Ticket Arrivals::wait(Isolation isolation, Offset seen, std::function<void()> arrived) {
  Readers& here = readers(isolation);
  here.waiting.emplace(++last_, std::move(arrived));
  const Offset end = visible_end(log_->offsets(), isolation);
  const auto tell_later = [&loop = loop_, weak = weak_from_this(), isolation](bool answered) {
    loop.post([weak, isolation, answered] {
      const std::shared_ptr<Arrivals> self = weak.lock();
      if (!self) return;
      if (answered) self->readers(isolation).asked = false;
      self->tell(isolation);
    });
  };
  if (end > seen) {
    tell_later(false);
  } else if (!here.asked) {
    here.asked = true;
    log_->when(end, isolation, [&loop = loop_, tell_later](const Status& status) {
      if (status.ok() || status.error().code == ErrorCode::kNotOpen) return tell_later(true);
      loop.post([&loop, tell_later] {
        loop.after(kFailedLogPauseMs, [tell_later] { tell_later(true); });
      });
    });
  }
  return last_;
}

void Arrivals::leave(Isolation isolation, Ticket ticket) {
  readers(isolation).waiting.erase(ticket);
}

void Arrivals::tell(Isolation isolation) {
  for (const auto& [ticket, arrived] : std::exchange(readers(isolation).waiting, {}))
    arrived();
}

}  // namespace oncelog::tools::broker
