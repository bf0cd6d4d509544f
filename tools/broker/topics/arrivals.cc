// Shares one long poll on the log among all waiting fetches.
#include "tools/broker/topics/arrivals.h"

#include <utility>

#include "tools/broker/net/lifetime.h"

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
  const auto wake = guard(weak_from_this(), [this, isolation](bool has_poll_ended) {
    if (has_poll_ended) readers(isolation).is_polling = false;
    notify(isolation);
  });
  const auto notify_later = [&loop = loop_, wake](bool has_poll_ended) {
    loop.post([wake, has_poll_ended] { wake(has_poll_ended); });
  };
  if (end > seen) {
    notify_later(false);
  } else if (!here.is_polling) {
    here.is_polling = true;
    log_->when(end, isolation, [&loop = loop_, notify_later](const Status& status) {
      if (status.ok() || status.error().code == ErrorCode::kNotOpen) return notify_later(true);
      const Loop::Task resume = [notify_later] { notify_later(true); };
      loop.post([&loop, resume] { loop.after(kFailedLogPauseMs, resume); });
    });
  }
  return last_;
}

void Arrivals::cancel(Isolation isolation, Ticket ticket) {
  readers(isolation).waiting.erase(ticket);
}

void Arrivals::notify(Isolation isolation) {
  for (const auto& [ticket, arrived] : std::exchange(readers(isolation).waiting, {}))
    arrived();
}

}  // namespace oncelog::tools::broker
