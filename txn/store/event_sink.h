// Counts a store's events and queues them for its listener.
//
// THREADS  any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "oncelog/store.h"

#include "txn/internal/startup.h"
#include "txn/shard/shard.h"

namespace oncelog {

/// Prints a warning, an error or kSpaceReturned to standard error, and ignores other events.
void print_problem(const StoreEvent& event);

class EventSink {
 public:
  /// Borrows both arguments. `shard` is the control shard.
  EventSink(const StoreOptions& options, Shard& shard) : options_(options), shard_(shard) {}

  bool has_listener() const { return options_.listener != nullptr; }
  /// Whether events are only printed, so that an event runs none of the program's code.
  bool only_prints() const {
    if (!has_listener()) return shard_.io().has_threads();
    const auto* const function = options_.listener.target<decltype(&print_problem)>();
    return function != nullptr && *function == print_problem;
  }
  std::uint64_t count(StoreEvent::Kind kind) const {
    return shard_.metrics().events(static_cast<std::size_t>(kind));
  }

  /// Without a listener it prints at once, so that the problems of a failed open are not lost. The
  /// simulator prints nothing, because it repeats a program thousands of times.
  void emit(StoreEvent::Kind kind, const TopicPartition& name, std::string message) const {
    shard_.metrics().count_event(static_cast<std::size_t>(kind));
    if (!has_listener() && !shard_.io().has_threads()) return;
    StoreEvent event{kind, name, std::move(message), shard_.io().clock().wall_ms()};
    if (!has_listener()) return print_problem(event);
    shard_.call_back([this, queued = std::move(event)] { options_.listener(queued); });
  }
  /// For a warning that any shard may find, and that a store reports only once.
  void warn_once(std::string message) const {
    if (!has_warned_.exchange(true)) emit(StoreEvent::Kind::kWarning, {}, std::move(message));
  }

  /// REQUIRES: no other thread uses this object yet.
  void on_progress(std::function<void(const StoreProgress&)> report) {
    report_ = std::move(report);
  }
  /// Not queued, because the thread that runs callbacks may be the one that opens the logs.
  void report(const StoreProgress& progress) const {
    if (report_) report_(progress);
  }

 private:
  const StoreOptions& options_;
  Shard& shard_;
  std::function<void(const StoreProgress&)> report_;
  mutable std::atomic<bool> has_warned_{false};
};

}  // namespace oncelog
