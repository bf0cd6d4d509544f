// Assertions of the library's internal invariants. They are active in release builds too.
//
// Never assert on bytes read from disk or on an API caller's arguments; return an error instead.
#pragma once

namespace oncelog {

/// Prints "file:line: invariant broken: text" to stderr and aborts.
[[noreturn]] void assert_failed(const char* text, const char* file, int line) noexcept;

}  // namespace oncelog

#define ONCELOG_ASSERT(condition) \
  ((condition) ? static_cast<void>(0) : ::oncelog::assert_failed(#condition, __FILE__, __LINE__))
