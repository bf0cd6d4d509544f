// Starts the library's threads: no signal of the application is delivered to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "oncelog/result.h"

namespace oncelog {

/// kLow: where threads of normal priority have work, they get nine tenths of the time. kIdle: next
/// to all of it, and at once; for what may take for ever and never holds what others wait for.
enum class ThreadPriority : std::uint8_t { kNormal, kLow, kIdle };

/// A thread named `name` (15 characters at most are shown) that runs `body` with all signals
/// blocked. kIo with EAGAIN when the system allows no more threads.
Result<std::thread> start_background_thread(const std::string& name, std::function<void()> body,
                                            ThreadPriority priority = ThreadPriority::kNormal);

/// `count` threads with the same body. When one cannot be started, `stop` is called, which must
/// make the bodies return, and those that run are joined.
Result<std::vector<std::thread>> start_background_threads(
    std::size_t count, const std::string& name, const std::function<void()>& body,
    const std::function<void()>& stop, ThreadPriority priority = ThreadPriority::kNormal);

/// Whether the calling thread was started with a lowered priority, which new threads would inherit.
bool has_lowered_priority();

/// Between steps of a tenth of a millisecond, of work that nobody waits for: whoever wants the
/// processor has it now, not when this thread's turn is over, which takes milliseconds.
void give_way();

}  // namespace oncelog
