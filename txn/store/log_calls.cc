// Merges waiting calls, and hands each its part of the results.
#include "txn/store/log_calls.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>
#include <utility>

namespace oncelog {
namespace {

/// Moves the next `count` results out, and advances `next`.
template <class Iterator>
auto take_results(Iterator& next, std::ptrdiff_t count) {
  const Iterator first = std::exchange(next, next + count);
  return std::vector(std::make_move_iterator(first), std::make_move_iterator(next));
}

}  // namespace

LogCalls::LogCalls(AsyncCalls& async, Create create, Delete remove)
    : async_(async), create_(std::move(create)), delete_(std::move(remove)) {}

void LogCalls::create_logs(std::vector<NewLog> new_logs, Created reply) {
  std::vector<TopicPartition> names(new_logs.size());
  std::ranges::transform(new_logs, names.begin(), &NewLog::name);
  submit(std::make_shared<Call>(Call{std::move(names), std::move(new_logs), std::move(reply)}));
}

void LogCalls::delete_logs(std::vector<TopicPartition> names, Deleted reply) {
  submit(std::make_shared<Call>(Call{.names = std::move(names), .deleted = std::move(reply)}));
}

/// Each call gets a turn, which serves it and all before it, unless an earlier turn has done so.
void LogCalls::submit(const std::shared_ptr<Call>& call) {
  {
    const MutexLock lock(mutex_);
    call->number = ++submitted_;
    waiting_.push_back(call);
  }
  const Status started = async_.run_in_order([this, last = call->number] {
    for (Calls calls; !(calls = take_next(last)).empty();)
      calls.front()->created ? run_creations(calls) : run_deletions(calls);
  });
  if (started.ok()) return;
  {
    const MutexLock lock(mutex_);
    if (waiting_.remove(call) == 0) return;
  }
  if (call->deleted) return call->deleted(std::vector<Status>(call->names.size(), started));
  std::vector<OpenOutcome> refused;
  refused.reserve(call->names.size());
  for (const TopicPartition& name : call->names)
    refused.push_back({name, started.error()});
  call->created(std::move(refused));
}

/// Returns nothing once the calls up to `last` are taken. A call that repeats an earlier one's name
/// waits, because it depends on that one's outcome.
LogCalls::Calls LogCalls::take_next(std::uint64_t last) {
  constexpr std::size_t kLogsMax = 1024;  // the first caller waits for all of them
  Calls calls;
  std::set<TopicPartition> names;
  const auto is_named = [&names](const TopicPartition& name) { return names.contains(name); };
  const MutexLock lock(mutex_);
  if (waiting_.empty() || waiting_.front()->number > last) return calls;
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const Call& next = *waiting_.front();
    if (!calls.empty() &&
        (!next.created != !calls.front()->created || names.size() + next.names.size() > kLogsMax ||
         std::ranges::any_of(next.names, is_named)))
      break;
    names.insert(next.names.begin(), next.names.end());
    calls.push_back(waiting_.front());
  }
  return calls;
}

void LogCalls::run_creations(const Calls& calls) const {
  std::vector<std::vector<NewLog>> lists;
  lists.reserve(calls.size());
  for (const std::shared_ptr<Call>& call : calls)
    lists.push_back(std::move(call->new_logs));
  std::vector<OpenOutcome> outcomes = create_(lists);
  auto next = outcomes.begin();
  for (const std::shared_ptr<Call>& call : calls)
    call->created(take_results(next, std::ssize(call->names)));
}

void LogCalls::run_deletions(const Calls& calls) const {
  std::vector<TopicPartition> names;
  for (const std::shared_ptr<Call>& call : calls)
    names.insert(names.end(), call->names.begin(), call->names.end());
  std::vector<Status> results = delete_(names);
  auto next = results.begin();
  for (const std::shared_ptr<Call>& call : calls)
    call->deleted(take_results(next, std::ssize(call->names)));
}

}  // namespace oncelog
