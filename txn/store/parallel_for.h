// Runs the independent steps of a startup on several threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "oncelog/io.h"

namespace oncelog {

/// Runs `task(0)` to `task(count - 1)` on at most `threads_max` threads, including the caller's,
/// and waits for them. It uses fewer threads if no more can be started.
void parallel_for(const Io& io, std::uint32_t threads_max, std::size_t count,
                  const std::function<void(std::size_t)>& task);

}  // namespace oncelog
