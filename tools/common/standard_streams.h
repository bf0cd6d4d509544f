// Protects a program from standard streams that its caller has closed.
#pragma once

namespace oncelog::tools {

/// Makes reads and writes of closed streams and pipes fail with an error. Call it first in `main`.
void guard_standard_streams();

}  // namespace oncelog::tools
