// Changes a simulated disk without the engine's knowledge, as a faulty device or an operator would.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "oncelog/sim_disk.h"

#include "storage/sim/random.h"
#include "tools/torture/check/fault_kind.h"

namespace oncelog::torture {

/// Describes a change.
struct DiskDamage {
  FaultKind kind = FaultKind::kBitFlip;
  std::string what;        ///< a few words, with the file
  std::uint32_t logs = 0;  ///< bit n: of log n
};

/// Changes bytes of a log, a snapshot or a sidecar silently: a bit flip, a block written to another
/// place, or a block as it was on `earlier` (may be null). Nothing when there is no such file.
std::optional<DiskDamage> corrupt(SimDisk& disk, const SimDisk* earlier, sim::Random& random);

/// Removes, corrupts or reverts some derived files: snapshots, the sidecar and indexes.
///
/// Spares the sidecar of a log that had rolled past unsynced data on `before_crash`. A power loss
/// can leave a gap there, and only the sidecar distinguishes it from a gap that compaction left.
/// Without it recovery must keep both sides. No batch in or after such a gap was durable.
std::optional<DiskDamage> lose_derived(SimDisk& disk, const SimDisk& before_crash,
                                       const SimDisk* earlier, sim::Random& random);

}  // namespace oncelog::torture
