// The calls of the event-store workload, and the events that each stream must then hold.
//
// oncelog-peers compiles this too, so that all engines get the same calls and checks. It therefore
// uses only the standard library.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace oncelog::tools::bench {

inline constexpr std::int64_t kEventsRead = 10;
/// Each stream is filled with this many events, and a trim keeps as many.
inline constexpr std::int64_t kEventsKept = 16;
/// An event starts with its stream and its version.
inline constexpr std::int64_t kEventBytesMin = 16;
inline constexpr std::int64_t kEventBytesMax = 64 << 10;

struct EventStoreWork {
  std::int64_t streams = 10'000;
  std::int64_t callers = 50;
  std::int64_t event_bytes = 100;
  std::int64_t run_ms = 1500;  ///< of each phase that is not a sweep
};

/// Returns the reason why `work` cannot run, if there is one.
std::optional<std::string> event_work_problem(const EventStoreWork& work);

enum class EventOperation : std::uint8_t {
  kCreate,  ///< a new stream with its first event
  kAppend,
  kAtomic,  ///< one event for each of two streams
  kRead,    ///< the last kEventsRead events
  kTrim,    ///< an append, after which the last kEventsKept events remain
};
inline constexpr std::array kEventOperationNames{"create", "append", "atomic", "read", "trim"};

struct EventPhase {
  EventOperation operation = EventOperation::kCreate;
  bool is_sweep = false;  ///< visits each stream once, instead of random ones for `run_ms`
  bool is_measured = true;
};

/// The phases of a run, in order. Each operation is measured once.
std::vector<EventPhase> event_phases();

struct StreamVersion {
  std::size_t stream = 0;
  std::int64_t version = 0;  ///< the number of earlier events, including trimmed ones
};

struct EventCall {
  EventOperation operation = EventOperation::kCreate;
  StreamVersion target = {};  ///< with the expected version
  StreamVersion second = {};  ///< only for kAtomic
};

/// Overwrites `event` with bytes that identify `at`. REQUIRES: its size is valid for an event.
void fill_event(std::string& event, const StreamVersion& at);

/// Compares the events that an engine returns with those from `first` up to `version_end`.
class EventCheck {
 public:
  EventCheck(const StreamVersion& first, std::int64_t version_end, std::int64_t event_bytes);

  void add(std::string_view event);
  std::int64_t count() const { return count_; }
  /// Describes the first difference, once all events have been added.
  std::optional<std::string> problem() const;

 private:
  StreamVersion first_;
  std::int64_t version_end_;
  std::string expected_;
  std::int64_t count_ = 0;
  std::optional<std::int64_t> wrong_version_;
};

/// No two callers write to one stream at the same time, so no call of a phase conflicts.
///
/// THREADS  each caller may have its own. `begin` and `stale_calls` need all callers to be idle.
class EventScript {
 public:
  /// REQUIRES: `work` has no problem.
  explicit EventScript(const EventStoreWork& work);

  void begin(const EventPhase& phase);
  /// Returns nothing at the end of a sweep, whose calls must all be made. Others may be dropped.
  std::optional<EventCall> next(std::size_t caller);
  /// Records that the engine has acknowledged `call`.
  void complete(const EventCall& call);

  /// Appends with an outdated version, which an engine must refuse without storing an event.
  /// REQUIRES: streams 0 and 1 exist.
  std::vector<EventCall> stale_calls() const;
  EventCheck check_of_read(std::size_t stream) const;
  EventCheck check_of_whole(std::size_t stream) const;

 private:
  struct Versions {
    std::int64_t first = 0;
    std::int64_t end = 0;
  };

  StreamVersion end_of(std::size_t stream) const { return {stream, streams_[stream].end}; }
  std::optional<EventCall> next_of_sweep();

  std::int64_t event_bytes_;
  std::vector<Versions> streams_;
  std::vector<std::mt19937> random_;  // by caller
  EventPhase phase_;
  std::atomic<std::size_t> swept_{0};
};

}  // namespace oncelog::tools::bench
