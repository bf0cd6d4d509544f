// The faults that the torture tool must find, by name.
//
// Faults of the disk and missing syncs are wrappers of the Io. The others are changes to the
// engine (substitutions.cmake), which only the program oncelog-mutants has.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "oncelog/io.h"

#include "tools/torture/harness/machine.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture {

enum class TortureMode : std::uint8_t { kSim, kTxn, kCluster };

struct PlantedFault {
  std::string_view name;  ///< "lying-fsync"
  std::string_view what;  ///< half a sentence
  bool in_engine = false;
  Workloads found_by = Workloads::kLog;  ///< of kSim
  TortureMode mode = TortureMode::kSim;
  /// Of kCluster: the kind of injected fault that it needs, if few seeds would find it otherwise.
  std::string_view favoured_fault = {};
  /// Of kTiered: only the seeds with many future timestamps can find it, so only those are tried.
  bool needs_future_timestamps = false;
};
std::span<const PlantedFault> planted_faults();

/// What to put between the engine and its disk; empty for faults of the engine and unknown names.
WrapIo wrapper_of(std::string_view fault);

/// Switches a fault of the engine on. REQUIRES: the name is a constant.
using EngineSwitch = void (*)(std::string_view fault);
/// Only oncelog-mutants sets a switch. In other programs it is null.
void set_engine_switch(EngineSwitch turn_on);
EngineSwitch engine_switch();

}  // namespace oncelog::torture
