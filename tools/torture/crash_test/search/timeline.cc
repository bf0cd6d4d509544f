// Selects and classifies the operations that a report shows.
#include "tools/torture/crash_test/search/timeline.h"

#include <algorithm>
#include <array>
#include <set>

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kNeighbours = 5;

EventKind event_kind(const Operation& operation) {
  const OperationKind kind = operation.kind;
  if (kind == OperationKind::kLine) return EventKind::kLine;
  if (kind == OperationKind::kFailedSync || kind == OperationKind::kNoSpace)
    return EventKind::kFault;
  if (kind == OperationKind::kSync || kind == OperationKind::kSyncRange ||
      kind == OperationKind::kSyncAll)
    return EventKind::kSync;
  return EventKind::kDurable;
}

std::set<std::size_t> shown_operations(const Trace& trace, const CrashState& state,
                                       std::size_t count_max) {
  std::set<std::size_t> shown;
  const auto add_around = [&](std::size_t index) {
    const std::size_t begin = index - std::min(kNeighbours, index - trace.begin);
    for (std::size_t at = begin; at < std::min(index + kNeighbours + 1, state.point); ++at)
      shown.insert(at);
  };
  if (!state.losses.empty()) add_around(state.losses.front().operation);
  if (trace.fault) add_around(*trace.fault);
  for (std::size_t at = state.point; at > trace.begin && shown.size() < count_max; --at)
    shown.insert(at - 1);
  return shown;
}

}  // namespace

std::string_view to_string(EventKind kind) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"durable", "unsynced", "lost", "sync", "fault", "line"});
  return kNames.at(static_cast<std::size_t>(kind));
}

std::vector<TimelineEvent> timeline_of(const Trace& trace, const Durability& durability,
                                       const CrashState& state, std::size_t events_max) {
  std::vector<TimelineEvent> events;
  for (const std::size_t index : shown_operations(trace, state, events_max)) {
    const Operation& operation = trace.operations[index];
    TimelineEvent event{index - trace.begin + 1, event_kind(operation), operation.path,
                        describe(operation)};
    event.operation = operation.kind;
    if (is_change(operation)) {
      const std::size_t last = durability.last_unsynced_point(index);
      event.synced_by = last - trace.begin + 1;
      if (last >= state.point) event.kind = EventKind::kUnsynced;
      if (std::ranges::binary_search(state.losses, index, {}, &Loss::operation))
        event.kind = EventKind::kLost;
    }
    events.push_back(std::move(event));
  }
  return events;
}

}  // namespace oncelog::crash_test
