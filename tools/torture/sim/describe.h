// Lines of a trace: events, I/O operations and configurations in words.
#pragma once

#include <string>

#include "oncelog/sim.h"

#include "tools/torture/check/event.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture {

std::string describe(const Event& event);
std::string describe(const SimOperation& operation);
std::string describe(const Swarm& swarm);

}  // namespace oncelog::torture
