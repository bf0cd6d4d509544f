// The operations before a crash, with what the crash did to each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tools/torture/crash_test/search/crash_state.h"

namespace oncelog::crash_test {

enum class EventKind : std::uint8_t { kDurable, kUnsynced, kLost, kSync, kFault, kLine };

/// "durable", "unsynced", "lost", "sync", "fault", "line".
std::string_view to_string(EventKind kind);

struct TimelineEvent {
  std::size_t number = 0;  ///< of the operation, from 1
  EventKind kind = EventKind::kDurable;
  std::string path;  ///< empty for a line, and for a sync of everything
  std::string text;
  std::size_t synced_by = 0;  ///< for a change: the number of its sync, which may follow the crash
  OperationKind operation = OperationKind::kLine;
};

/// At most `events_max`: those around the first loss and the fault, and the last ones.
std::vector<TimelineEvent> timeline_of(const Trace& trace, const Durability& durability,
                                       const CrashState& state, std::size_t events_max);

}  // namespace oncelog::crash_test
