// The memory that this process may use.
#pragma once

#include <cstdint>
#include <string>

namespace oncelog {

/// The machine's memory, or the lowest limit of the process's control groups if that is less.
/// `root` is the directory that contains `proc` and `sys`.
std::int64_t memory_limit(const std::string& root = "");

}  // namespace oncelog
