// Completes, expires and cancels long polls.
#include "txn/log/append/long_polls.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {

void LongPolls::add(LongPoll poll) {
  if (table_ == nullptr) table_ = std::make_unique<Table>();
  const Serial serial = ++table_->last;
  table_->by_offset[{poll.isolation, poll.needs_offset_in_range}].emplace(poll.offset, serial);
  if (poll.id != 0) table_->by_id.emplace(poll.id, serial);
  if (poll.deadline_ns != kNoDeadline) {
    table_->by_deadline.emplace(poll.deadline_ns, serial);
    set_alarm(poll.deadline_ns);
  }
  table_->polls.emplace_hint(table_->polls.end(), serial, std::move(poll));
  if (table_->polls.size() <= kPollsMax) return;
  complete({table_->polls.begin()->first},
           make_error(ErrorCode::kBusy,
                      "the log has more than " + std::to_string(kPollsMax) + " long polls; retry"));
}

PollDone LongPolls::remove(Serial serial) {
  LongPoll poll = std::move(table_->polls.at(serial));
  table_->polls.erase(serial);
  table_->by_offset[{poll.isolation, poll.needs_offset_in_range}].erase({poll.offset, serial});
  table_->by_id.erase({poll.id, serial});
  table_->by_deadline.erase({poll.deadline_ns, serial});
  return std::move(poll.done);
}

/// A completion may add or end polls, so the due ones are removed before any is called.
void LongPolls::complete(std::vector<Serial> due, const Result<WaitOutcome>& outcome) {
  std::ranges::sort(due);
  std::vector<PollDone> completions;
  completions.reserve(due.size());
  for (const Serial serial : due)
    completions.push_back(remove(serial));
  for (const PollDone& done : completions)
    done(outcome);
}

void LongPolls::advance(const OffsetSnapshot& offsets) {
  if (is_empty()) return;
  std::vector<Serial> due;
  for (const auto& [kind, index] : table_->by_offset) {
    const Offset end = limit_of(kind.first, offsets);
    for (auto next = index.begin(); next != index.end() && next->first < end; ++next)
      due.push_back(next->second);
  }
  complete(std::move(due), WaitOutcome::kReady);
  fail_out_of_range(offsets);
}

void LongPolls::fail_out_of_range(const OffsetSnapshot& offsets) {
  std::vector<Serial> due;
  for (const auto& [kind, index] : table_->by_offset) {
    const auto [isolation, needs_offset_in_range] = kind;
    if (!needs_offset_in_range) continue;
    const Offset end = std::max(offsets.written_end, limit_of(isolation, offsets));
    for (auto next = index.rbegin(); next != index.rend() && next->first > end; ++next)
      due.push_back(next->second);
  }
  if (due.empty()) return;
  complete(std::move(due), make_error(ErrorCode::kOffsetOutOfRange,
                                      "the awaited offset is past the log end offset " +
                                          std::to_string(offsets.written_end)));
}

void LongPolls::cancel(WaitId first, WaitId last) {
  ONCELOG_ASSERT(first > 0);
  if (is_empty()) return;
  const Index<WaitId>& index = table_->by_id;
  std::vector<Serial> due;
  for (auto next = index.lower_bound({first, 0}); next != index.end() && next->first <= last;
       ++next)
    due.push_back(next->second);
  complete(std::move(due), WaitOutcome::kCancelled);
}

void LongPolls::fail(const Error& error) {
  if (is_empty()) return;
  std::vector<Serial> due;
  due.reserve(table_->polls.size());
  for (const auto& [serial, poll] : table_->polls)
    due.push_back(serial);
  complete(std::move(due), error);
}

void LongPolls::fail_leader_polls(const Error& error) {
  if (is_empty()) return;
  std::vector<Serial> due;
  for (const auto& [serial, poll] : table_->polls) {
    if (poll.needs_leadership) due.push_back(serial);
  }
  complete(std::move(due), error);
}

void LongPolls::set_alarm(std::int64_t at_ns) {
  if (!table_->alarms_ns.empty() && at_ns >= table_->alarms_ns.back()) return;
  table_->alarms_ns.push_back(at_ns);
  env_.shard->post_at(at_ns, [this, weak = std::weak_ptr<void>(tasks_.keep_alive()), at_ns] {
    const std::shared_ptr<void> alive = weak.lock();
    if (!alive) return;
    env_.route->dispatch([this, alive, at_ns] { expire(at_ns); });  // the log may have moved
  });
}

void LongPolls::expire(std::int64_t alarm_ns) {
  while (!table_->alarms_ns.empty() && table_->alarms_ns.back() <= alarm_ns)
    table_->alarms_ns.pop_back();
  const std::int64_t now_ns = std::max(alarm_ns, env_.clock->monotonic_ns());
  const Index<std::int64_t>& index = table_->by_deadline;
  std::vector<Serial> due;
  for (auto next = index.begin(); next != index.end() && next->first <= now_ns; ++next)
    due.push_back(next->second);
  complete(std::move(due), WaitOutcome::kTimedOut);
  if (!index.empty()) set_alarm(index.begin()->first);
}

}  // namespace oncelog
