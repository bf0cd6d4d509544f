// One writer process of `torture kill`: it recovers, checks and writes until it is killed.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <tuple>
#include <variant>
#include <vector>

#include "oncelog/io.h"

#include "tools/torture/check/history.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/load/swarm.h"
#include "tools/torture/load/workload.h"

namespace oncelog::torture {

/// For tests: replaces the events that the process reports. May be empty.
using EventFilter = std::function<void(const Event&, EventSink&)>;

struct WriterPlan {
  std::uint64_t seed = 0;      ///< of its operations
  Crash crash = Crash::kNone;  ///< how the previous process ended
  /// The number of operations before a clean close, if any.
  std::optional<std::uint64_t> operations;
  IoBackend backend = IoBackend::kUring;
  EventFilter filter;
};

enum class Phase : std::uint8_t { kRecovering, kServing, kClosing, kClosed };

/// The logs after a recovery that passed all checks.
struct Recovered {
  std::uint64_t acknowledged_checked = 0;
  std::size_t segments_most = 0;
  bool open_txn = false;
  std::vector<RecoveredLog> logs;

  static auto fields(auto& self) {
    return std::tie(self.acknowledged_checked, self.segments_most, self.open_txn, self.logs);
  }
};

/// From the writer to its parent. A copy of a batch is sent before the batch is appended.
using WriterMessage =
    std::variant<Event, ClientState::Copy, Phase, Recovered, Violation, CheckCounts>;

/// Runs in a forked process. Returns its exit code: 0 after a clean close, and 1 after it has sent
/// a violation. Without `plan.operations` it runs until it is killed.
int run_writer_process(const Swarm& swarm, const History& history, const ClientState& clients,
                       const WriterPlan& plan, const Channel& parent);

}  // namespace oncelog::torture
