// Counts the system calls on files that a piece of code makes, in all its threads.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

namespace oncelog::testing {

/// Runs `body` in a traced child, and returns one count for each of its calls of `begin_count`.
/// Returns nothing if the machine allows no tracing, and no counts if `body` returns false.
/// REQUIRES: this process has one thread.
std::optional<std::vector<std::size_t>> count_file_calls(const std::function<bool()>& body);

/// Ends the previous count, if there is one. Call it only in the `body`.
void begin_count();
/// In place of `begin_count`, once: counts only flushes, also those of a program that the `body`
/// executes in its own process.
void begin_flush_count();

/// As `count_file_calls`, for all calls of the `body`'s own thread. It installs no seccomp filter,
/// which would change them. Each count includes the calls of one `next_count`.
std::optional<std::vector<std::size_t>> count_all_calls(const std::function<bool()>& body);
void next_count();

}  // namespace oncelog::testing
