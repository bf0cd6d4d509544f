// Each waiter is removed before its callback runs.
#include "tools/broker/replication/offset_waiters.h"

#include <utility>

namespace oncelog::tools::broker {
namespace {

void call_first_waiter(auto& waiters, KafkaError outcome) {
  const OffsetWaiters::Done done = std::move(waiters.begin()->second);
  waiters.erase(waiters.begin());
  done(outcome);
}

}  // namespace

void OffsetWaiters::add(std::uint64_t ticket, Offset offset, Done done) {
  waiting_.emplace_hint(waiting_.end(), std::pair(offset, ticket), std::move(done));
}

void OffsetWaiters::cancel(std::uint64_t ticket) {
  for (auto* const waiters : {&waiting_, &abandoned_}) {
    // The oldest waiters time out first, and they have the lowest offsets.
    for (auto it = waiters->begin(); it != waiters->end(); ++it) {
      if (it->first.second != ticket) continue;
      waiters->erase(it);
      return;
    }
  }
}

void OffsetWaiters::complete(Offset reached, KafkaError outcome) {
  while (!waiting_.empty() && waiting_.begin()->first.first <= reached)
    call_first_waiter(waiting_, outcome);
}

void OffsetWaiters::abandon() {
  abandoned_.merge(waiting_);
}

void OffsetWaiters::fail_abandoned() {
  while (!abandoned_.empty())
    call_first_waiter(abandoned_, KafkaError::kNotLeaderOrFollower);
}

}  // namespace oncelog::tools::broker
