// The running and the waiting operations of a log.
#include "txn/engine/state/log_gate.h"

#include <algorithm>
#include <utility>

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

void LogGate::cancel_for(LogOperation operation, const std::stop_token& caller) {
  const auto cancel = [&](const Admission& entry) {
    if (!entry || conflict_of(operation, entry->operation) != Conflict::kCancels) return false;
    const bool is_spared = caller.stop_possible() && entry->operation == LogOperation::kUpload;
    return !is_spared && entry->stop.request_stop();
  };
  for (const std::weak_ptr<GateEntry>& running : running_) {
    if (const Admission entry = running.lock(); cancel(entry)) count_overlap(operation, *entry);
  }
  // A reload precedes those that wait. Appends cancel nothing, and can wait in large numbers.
  if (operation == LogOperation::kReload || operation == LogOperation::kAppend) return;
  for (const Waiter& waiter : waiting_)
    cancel(waiter.entry);
}

void LogGate::cancel_pinning_backups() {
  for (const std::weak_ptr<GateEntry>& running : running_) {
    const Admission entry = running.lock();
    if (entry && entry->operation == LogOperation::kBackup && entry->segments.last_base >= 0)
      entry->stop.request_stop();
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
  for (const std::weak_ptr<GateEntry>& running : running_) {
    const Admission entry = running.lock();
    if (!entry || entry->is_cancelled()) continue;
    const bool overlaps = std::max(segments.first_base, entry->segments.first_base) <=
                          std::min(segments.last_base, entry->segments.last_base);
    if (excludes(wanted, entry->operation) ||
        (overlaps && conflict_of(wanted, entry->operation) == Conflict::kAvoidsSegments))
      return entry->operation;
  }
  return waiting_.empty() ? std::nullopt : waiting_blocker(wanted, ahead);
}

Offset LogGate::available_end(LogOperation wanted, Offset first_base) const {
  Offset end = kUnlimited;
  for (const std::weak_ptr<GateEntry>& running : running_) {
    const Admission entry = running.lock();
    if (!entry || entry->is_cancelled()) continue;
    if (conflict_of(wanted, entry->operation) != Conflict::kAvoidsSegments) continue;
    const Offset first = std::max(first_base, entry->segments.first_base);
    if (first <= entry->segments.last_base) end = std::min(end, first);
  }
  return end;
}

bool LogGate::has_turn(const Waiter& waiter, const Counts& ahead) const {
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
  std::erase_if(running_, [&](const std::weak_ptr<GateEntry>& running) {
    const Admission other = running.lock();
    if (other && !other->is_cancelled() && lifecycle_.check_open().ok())
      count_overlap(operation, *other);
    return other == nullptr;
  });
  if (entry == nullptr) return;
  // A close waits for everything that anything waits for.
  if (conflict_of(LogOperation::kClose, operation) == Conflict::kWaits) entry->awaited_at = this;
  running_.push_back(entry);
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
  waiting_.insert(is_first ? waiting_.begin() : waiting_.end(), std::move(waiter));
}

void LogGate::dispatch() {
  if (waiting_.empty() || std::exchange(is_dispatching_, true)) return;
  for (;;) {
    Counts ahead{};
    auto next = waiting_.begin();
    for (; next != waiting_.end() && !has_turn(*next, ahead); ++next)
      ++ahead.at(row_of(next->operation));
    if (next == waiting_.end()) break;
    if (needs_reload(next->operation)) {
      lifecycle_.start_reload();
      continue;
    }
    Waiter waiter = std::move(*next);
    waiting_.erase(next);
    --waiting_counts_.at(row_of(waiter.operation));
    lifecycle_.set_appends_wait(
        waiting_blocker(LogOperation::kAppend, waiting_counts_).has_value());
    admit(waiter.operation, waiter.entry);
    waiter.then(std::move(waiter.entry));
  }
  is_dispatching_ = false;
}

}  // namespace oncelog
