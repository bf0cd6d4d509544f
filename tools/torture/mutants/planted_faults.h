// The faults that the torture tool must find, by name.
//
// Those that a disk could have, or that a missing call amounts to, are wrappers of the seam; the
// others are marked lines of the engine (storage/base/mutant.h), which only the program
// oncelog-mutants has.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "oncelog/io.h"

#include "tools/torture/sim/run.h"

namespace oncelog::torture {

enum class TortureMode : std::uint8_t { kSim, kTxn, kCluster };

struct PlantedFault {
  std::string_view name;  ///< "lying-fsync"
  std::string_view what;  ///< half a sentence
  bool in_engine = false;
  Workloads found_by = Workloads::kLog;  ///< of kSim
  TortureMode mode = TortureMode::kSim;
};
std::span<const PlantedFault> planted_faults();

using WrapIo = std::function<std::shared_ptr<Io>(std::shared_ptr<Io>)>;
/// What to put between the engine and its disk; empty for faults of the engine and unknown names.
WrapIo wrapper_of(std::string_view fault);

/// Switches a fault of the engine on; false for a name that it does not have.
using EngineSwitch = bool (*)(std::string_view fault);
/// The program oncelog-mutants says how. Others have none: null.
void set_engine_switch(EngineSwitch turn_on);
EngineSwitch engine_switch();

}  // namespace oncelog::torture
