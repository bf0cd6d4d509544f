// Starts the library's threads, which never receive the application's signals.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "oncelog/result.h"

namespace oncelog {

/// kLow yields about 90% of the CPU to runnable threads of normal priority. kIdle yields almost all
/// of it and is preempted at once, so use it only for work that may starve and holds nothing that
/// other threads wait for.
enum class ThreadPriority : std::uint8_t { kNormal, kLow, kIdle };

/// Starts a thread that runs `body` with all signals blocked. `name` is truncated to 15 characters.
/// Fails with kIo and EAGAIN at the thread limit.
Result<std::thread> start_background_thread(const std::string& name, std::function<void()> body,
                                            ThreadPriority priority = ThreadPriority::kNormal);

/// Starts `count` threads with the same body. If one fails to start, calls `stop`, which must make
/// the bodies return, and joins the started threads.
Result<std::vector<std::thread>> start_background_threads(
    std::size_t count, const std::string& name, const std::function<void()>& body,
    const std::function<void()>& stop, ThreadPriority priority = ThreadPriority::kNormal);

/// Whether the calling thread was started with a lowered priority, which new threads would inherit.
bool has_lowered_priority();

/// Yields the CPU. Background work calls this between steps of about 0.1 ms, so that other threads
/// need not wait milliseconds for its time slice to end.
void yield_cpu();

}  // namespace oncelog
