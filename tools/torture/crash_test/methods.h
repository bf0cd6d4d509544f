// The ways to crash a workload. Each runs until the session is over, and leaves its result there.
#pragma once

#include "oncelog/result.h"

#include "tools/torture/crash_test/session.h"

namespace oncelog::crash_test {

/// Changes the result's method to kBlocks, and tests nothing, if the workload needs that recorder.
Status test_system_calls(Session& session);
Status test_blocks(Session& session);
Status test_kills(Session& session);

}  // namespace oncelog::crash_test
