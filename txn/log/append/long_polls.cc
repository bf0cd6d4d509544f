// Completes, expires and cancels long polls.
#include "txn/log/append/long_polls.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {

/// A completion may add polls, so the due ones are removed before any is called.
template <class Predicate>
void LongPolls::complete_if(const Predicate& is_due, const Result<WaitOutcome>& outcome) {
  if (std::ranges::none_of(polls_, is_due)) return;
  std::vector<std::function<void(Result<WaitOutcome>)>> due;
  for (LongPoll& poll : polls_) {
    if (is_due(poll)) due.push_back(std::move(poll.done));
  }
  std::erase_if(polls_, is_due);
  for (const auto& done : due)
    done(outcome);
}

void LongPolls::add(LongPoll poll) {
  set_alarm(poll.deadline_ns);
  checks_range_ = checks_range_ || poll.needs_offset_in_range;
  polls_.push_back(std::move(poll));
  if (polls_.size() <= kPollsMax) return;
  const LongPoll oldest = std::move(polls_.front());
  polls_.pop_front();
  oldest.done(make_error(ErrorCode::kBusy, "the log has more than " + std::to_string(kPollsMax) +
                                               " long polls; retry"));
}

void LongPolls::advance(const OffsetSnapshot& offsets) {
  if (polls_.empty()) return;
  complete_if([&](const LongPoll& poll) { return poll.offset < limit_of(poll.isolation, offsets); },
              WaitOutcome::kReady);
  if (checks_range_) fail_out_of_range(offsets);
}

void LongPolls::fail_out_of_range(const OffsetSnapshot& offsets) {
  const auto is_past_end = [&offsets](const LongPoll& poll) {
    return poll.needs_offset_in_range &&
           poll.offset > std::max(offsets.written_end, limit_of(poll.isolation, offsets));
  };
  if (std::ranges::none_of(polls_, is_past_end)) return;
  complete_if(is_past_end, make_error(ErrorCode::kOffsetOutOfRange,
                                      "the awaited offset is past the log end offset " +
                                          std::to_string(offsets.written_end)));
}

void LongPolls::cancel(WaitId first, WaitId last) {
  ONCELOG_ASSERT(first > 0);
  complete_if([=](const LongPoll& poll) { return poll.id >= first && poll.id <= last; },
              WaitOutcome::kCancelled);
}

void LongPolls::fail(const Error& error) {
  complete_if([](const LongPoll&) { return true; }, error);
}

void LongPolls::fail_leader_polls(const Error& error) {
  complete_if([](const LongPoll& poll) { return poll.needs_leadership; }, error);
}

void LongPolls::set_alarm(std::int64_t at_ns) {
  if (at_ns >= alarm_ns_) return;
  alarm_ns_ = at_ns;
  env_.shard->post_at(at_ns, [this, weak = std::weak_ptr<void>(tasks_.keep_alive()), at_ns] {
    const std::shared_ptr<void> alive = weak.lock();
    if (!alive) return;
    env_.route->dispatch([this, alive, at_ns] {  // the log may have moved
      if (alarm_ns_ == at_ns) expire();
    });
  });
}

void LongPolls::expire() {
  const std::int64_t now_ns = std::max(alarm_ns_, env_.clock->monotonic_ns());
  alarm_ns_ = kNoDeadline;
  complete_if([now_ns](const LongPoll& poll) { return poll.deadline_ns <= now_ns; },
              WaitOutcome::kTimedOut);
  if (!polls_.empty())
    set_alarm(std::ranges::min_element(polls_, {}, &LongPoll::deadline_ns)->deadline_ns);
}

}  // namespace oncelog
