// Sleeps through the I/O interface, so that simulated time advances too.
#pragma once

#include <cstdint>

#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

/// Blocks for `duration_ns`. Fails only in a simulated process that has ended.
Status pause(Io& io, std::int64_t duration_ns);

}  // namespace oncelog
