// Random bytes from the kernel. A simulated run must not use them.
#pragma once

#include <string>

namespace oncelog {

/// 16 random bytes, or none if the kernel refuses.
std::string system_entropy();

}  // namespace oncelog
