// One life of the process that is to be killed: recover, check, serve, until SIGKILL.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "oncelog/io.h"

#include "tools/torture/check/history.h"
#include "tools/torture/kill/channel.h"
#include "tools/torture/load/swarm.h"
#include "tools/torture/load/workload.h"

namespace oncelog::torture {

/// For tests: what the process says in place of the truth. Empty: the truth.
using Tell = std::function<void(const Event&, EventSink&)>;

struct LifePlan {
  std::uint64_t seed = 0;      ///< of its operations
  Crash crash = Crash::kNone;  ///< how the life before it ended
  /// After so many it closes cleanly; nothing: it goes on until it is killed.
  std::optional<std::uint64_t> operations;
  IoBackend backend = IoBackend::kUring;
  Tell tell;
};

/// What it rings with when it gets there: one byte to the parent.
inline constexpr char kServing = 's';
inline constexpr char kClosing = 'c';

/// Lives in the calling process, which forked for it and has no thread. `swarm` names its
/// directories by their real paths; `bell` is a descriptor. Returns an exit code: 0 closed cleanly,
/// 1 a promise was broken, which the channel says. It never returns from a life without end.
int live(const Swarm& swarm, const History& history, const Carried& carried, const LifePlan& plan,
         Channel& channel, int bell);

}  // namespace oncelog::torture
