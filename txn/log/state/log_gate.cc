// The running and the waiting operations of a log.
//
// A compaction pass, scrub, backup or upload can take minutes, so nothing waits for one. A
// truncation, move, close or reload cancels it on arrival, and a role change cancels an upload. It
// then starts no further change. A scrub, or the backup of one log, asks for admission again and
// continues; the others return `kBusy`.
//
// Once a truncation, move, close or reload is admitted, it waits for the local I/O in flight, which
// includes index writes. A move copies most of its data before it asks for admission, and the
// closing maintenance runs before the close does.
//
// A truncation may be waiting for a change of settings, which still has to save the manifest. Such
// a step passes the waiting operations, and so does a reload. An upload's own truncation does not
// cancel it, and its `delete_records` does nothing once it was cancelled.
//
// If a reload failed for lack of space, the next operation that would wait for a reload starts
// another attempt, unless it is a change of settings (see `needs_reload`).
//
// Appends skip the gate while the log is open and nothing in their row of the table is waiting.
#include "txn/log/state/log_gate.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

thread_local OverlapCounts* overlap_counts = nullptr;

void count_overlap(LogOperation later, const GateEntry& earlier) {
  if (overlap_counts != nullptr) ++overlap_counts->at(row_of(later)).at(row_of(earlier.operation));
}

bool excludes(LogOperation wanted, LogOperation earlier) {
  const Conflict conflict = conflict_of(wanted, earlier);
  return conflict == Conflict::kWaits || conflict == Conflict::kIsRefused;
}

/// Operations of one kind keep their order, even if they may overlap.
template <class Counts>
std::optional<LogOperation> waiting_blocker(LogOperation wanted, const Counts& ahead) {
  for (std::size_t i = 0; i < ahead.size(); ++i) {
    const auto earlier = static_cast<LogOperation>(i);
    if (ahead.at(i) > 0 && (earlier == wanted || excludes(wanted, earlier))) return earlier;
  }
  return std::nullopt;
}

/// The phases in which an operation can find its log after a wait. A log can fail or be abandoned
/// at any time.
bool is_expected_phase(LogOperation operation, const LogLifecycle& log) {
  using enum LogOperation;
  if (log.is(LogPhase::kFailed) || log.is(LogPhase::kClosed)) return true;
  if (operation == kClose) return log.is(LogPhase::kClosing) || log.read_only();
  if (operation == kTruncation || operation == kMove || operation == kReload)
    return log.is(LogPhase::kReloading);
  return !log.is(LogPhase::kClosing);
}

}  // namespace

void count_overlaps_in(OverlapCounts* counts) {
  overlap_counts = counts;
}

Error cancelled_error(const std::string& directory) {
  return make_error(
             ErrorCode::kBusy,
             "a truncation, reload, move, close or change of leadership interrupted the call")
      .at(directory);
}

GateEntry::~GateEntry() {
  if (awaited_at != nullptr) awaited_at->dispatch();
}

Task<Admission> LogGate::enter(LogOperation operation, std::stop_token caller) {
  Admission admission =
      co_await completion<Admission>([&](const auto& then) { request(operation, caller, then); });
  AfterEachWait check([this, operation, running = std::weak_ptr(admission)] {
    ONCELOG_ASSERT(running.expired() || is_expected_phase(operation, lifecycle_));
  });
  co_await check;
  co_return admission;
}

void LogGate::enter(LogOperation operation, std::function<void(Admission)> then) {
  request(operation, {}, std::move(then));
}

void LogGate::request(LogOperation operation, const std::stop_token& caller,
                      std::function<void(Admission)> then) {
  cancel_for(operation, caller);
  const bool is_step =
      operation == LogOperation::kReload || operation == LogOperation::kManifestSave;
  arrive({operation, is_step, std::make_shared<GateEntry>(operation), std::move(then)});
}

void LogGate::pass(LogOperation operation, std::function<void()> call) {
  cancel_for(operation);
  arrive({operation, false, nullptr, [run = std::move(call)](const Admission&) { run(); }});
}

void LogGate::resume(std::function<void()> step) {
  arrive(
      {LogOperation::kAppend, true, nullptr, [run = std::move(step)](const Admission&) { run(); }});
}

Task<Status> LogGate::until_resumed() {
  co_await completion<Signal>([&](const auto& then) { resume(then); });
  co_return lifecycle_.check_open();
}

/// Visits the running operations of a kind that are not cancelled, until one matches.
template <class Predicate>
bool LogGate::any_running(LogOperation kind, const Predicate& matches) const {
  Running& entries = running_.at(row_of(kind));
  for (auto next = entries.begin(); next != entries.end();) {
    ++visits_;
    const Admission entry = next->lock();
    if (!entry || entry->is_cancelled()) {
      next = entries.erase(next);
      continue;
    }
    if (matches(*entry)) return true;
    ++next;
  }
  return false;
}

void LogGate::cancel_for(LogOperation operation, const std::stop_token& caller) {
  for (std::size_t i = 0; i < kLogOperationCount; ++i) {
    const auto kind = static_cast<LogOperation>(i);
    if (conflict_of(operation, kind) != Conflict::kCancels) continue;
    if (caller.stop_possible() && kind == LogOperation::kUpload) continue;
    for (const std::weak_ptr<GateEntry>& running : std::exchange(running_.at(i), {})) {
      ++visits_;
      const Admission entry = running.lock();
      if (entry && entry->stop.request_stop()) count_overlap(operation, *entry);
    }
    const auto queue = waiting_.find({kind, false});
    // A reload precedes those that wait.
    if (queue == waiting_.end() || operation == LogOperation::kReload) continue;
    for (const Waiter& waiter : queue->second) {
      ++visits_;
      if (waiter.entry) waiter.entry->stop.request_stop();
    }
  }
}

bool LogGate::has_pinning_backup() const {
  return any_running(LogOperation::kBackup,
                     [](const GateEntry& entry) { return entry.segments.last_base >= 0; });
}

void LogGate::cancel_pinning_backups() {
  for (const std::weak_ptr<GateEntry>& running :
       Running(running_.at(row_of(LogOperation::kBackup)))) {
    const Admission entry = running.lock();
    if (entry && entry->segments.last_base >= 0) entry->stop.request_stop();
  }
}

/// A suspended log tries again for each new caller. Its settings can change without that, because a
/// shorter retention is how space is freed.
bool LogGate::needs_reload(LogOperation operation) const {
  return lifecycle_.is(LogPhase::kSuspended) && excludes(operation, LogOperation::kReload) &&
         operation != LogOperation::kReload && operation != LogOperation::kSettings;
}

std::optional<LogOperation> LogGate::blocker(LogOperation wanted, SegmentRange segments) const {
  if (needs_reload(wanted)) return LogOperation::kReload;
  return find_blocker(wanted, segments, waiting_counts_);
}

std::optional<LogOperation> LogGate::find_blocker(LogOperation wanted, SegmentRange segments,
                                                  const Counts& ahead) const {
  const auto overlaps = [&](const GateEntry& entry) {
    return std::max(segments.first_base, entry.segments.first_base) <=
           std::min(segments.last_base, entry.segments.last_base);
  };
  for (std::size_t i = 0; i < kLogOperationCount; ++i) {
    if (running_.at(i).empty()) continue;
    const auto kind = static_cast<LogOperation>(i);
    if (excludes(wanted, kind) && any_running(kind, [](const GateEntry&) { return true; }))
      return kind;
    if (conflict_of(wanted, kind) == Conflict::kAvoidsSegments &&
        segments.first_base <= segments.last_base && any_running(kind, overlaps))
      return kind;
  }
  return waiting_.empty() ? std::nullopt : waiting_blocker(wanted, ahead);
}

Offset LogGate::available_end(LogOperation wanted, Offset first_base) const {
  Offset end = kUnlimited;
  const auto lower_end = [&](const GateEntry& entry) {
    const Offset first = std::max(first_base, entry.segments.first_base);
    if (first <= entry.segments.last_base) end = std::min(end, first);
    return end == first_base;
  };
  for (std::size_t i = 0; i < kLogOperationCount; ++i) {
    const auto kind = static_cast<LogOperation>(i);
    if (conflict_of(wanted, kind) == Conflict::kAvoidsSegments && any_running(kind, lower_end))
      break;
  }
  return end;
}

bool LogGate::has_turn(const Waiter& waiter, const Counts& ahead) const {
  ++visits_;
  return !lifecycle_.check_open().ok() ||
         !find_blocker(waiter.operation, {}, waiter.is_step ? Counts{} : ahead);
}

Admission LogGate::hold(LogOperation operation, SegmentRange segments) {
  ONCELOG_ASSERT(!find_blocker(operation, segments, {}) || !lifecycle_.check_open().ok());
  auto entry = std::make_shared<GateEntry>(operation);
  entry->segments = segments;
  admit(operation, entry);
  return entry;
}

void LogGate::admit(LogOperation operation, const Admission& entry) {
  if (overlap_counts != nullptr && lifecycle_.check_open().ok()) {
    for (std::size_t i = 0; i < kLogOperationCount; ++i) {
      any_running(static_cast<LogOperation>(i), [operation](const GateEntry& other) {
        count_overlap(operation, other);
        return true;
      });
    }
  }
  if (entry == nullptr) return;
  // A close waits for everything that anything waits for.
  if (conflict_of(LogOperation::kClose, operation) == Conflict::kWaits) entry->awaited_at = this;
  // Checking several entries for each new one keeps the ended ones from accumulating.
  Running& entries = running_.at(row_of(operation));
  for (int checked = 0; checked < 3 && !entries.empty(); ++checked) {
    ++visits_;
    if (entries.front().expired()) {
      entries.pop_front();
    } else {
      entries.splice(entries.end(), entries, entries.begin());
    }
  }
  entries.push_back(entry);
}

void LogGate::arrive(Waiter waiter) {
  if (needs_reload(waiter.operation)) lifecycle_.start_reload();
  if (has_turn(waiter, waiting_counts_)) {
    admit(waiter.operation, waiter.entry);
    return waiter.then(std::move(waiter.entry));
  }
  ++waiting_counts_.at(row_of(waiter.operation));
  lifecycle_.set_appends_wait(waiting_blocker(LogOperation::kAppend, waiting_counts_).has_value());
  const bool is_first = waiter.operation == LogOperation::kReload;
  ++arrivals_;
  waiter.position = is_first ? -arrivals_ : arrivals_;
  std::list<Waiter>& queue = waiting_[{waiter.operation, waiter.is_step}];
  queue.insert(is_first ? queue.begin() : queue.end(), std::move(waiter));
}

/// Returns the queue of the earliest waiter that has its turn.
LogGate::Queues::iterator LogGate::find_next() {
  std::vector<Queues::iterator> queues;
  queues.reserve(waiting_.size());
  for (auto queue = waiting_.begin(); queue != waiting_.end(); ++queue)
    queues.push_back(queue);
  std::ranges::sort(queues, {},
                    [](Queues::iterator queue) { return queue->second.front().position; });
  Counts ahead{};
  for (const Queues::iterator& queue : queues) {
    const Waiter& first = queue->second.front();
    if (has_turn(first, ahead)) return queue;
    ++ahead.at(row_of(first.operation));
  }
  return waiting_.end();
}

void LogGate::dispatch() {
  if (waiting_.empty() || std::exchange(is_dispatching_, true)) return;
  for (auto next = find_next(); next != waiting_.end(); next = find_next()) {
    std::list<Waiter>& queue = next->second;
    if (needs_reload(queue.front().operation)) {
      lifecycle_.start_reload();
      continue;
    }
    Waiter waiter = std::move(queue.front());
    queue.pop_front();
    if (queue.empty()) waiting_.erase(next);
    --waiting_counts_.at(row_of(waiter.operation));
    lifecycle_.set_appends_wait(
        waiting_blocker(LogOperation::kAppend, waiting_counts_).has_value());
    admit(waiter.operation, waiter.entry);
    waiter.then(std::move(waiter.entry));
  }
  is_dispatching_ = false;
}

}  // namespace oncelog
