// Distinguishes a process from the children that it forks, without a system call.
#pragma once

#include <cstdint>

namespace oncelog {

/// Differs between a process and the children that it forks after the first call.
std::uint64_t fork_generation();

}  // namespace oncelog
