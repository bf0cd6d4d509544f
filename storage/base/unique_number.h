// A counter that makes generated ids differ even if the clocks have not advanced.
#pragma once

#include <cstdint>

namespace oncelog {

/// Never returns a number twice in a process, or within one RepeatableNumbers scope.
std::uint64_t next_unique_number();

/// While it exists, the calling thread counts from zero by itself. A simulated run then generates
/// the same ids whatever else the process does.
class RepeatableNumbers {
 public:
  RepeatableNumbers();
  RepeatableNumbers(const RepeatableNumbers&) = delete;
  RepeatableNumbers& operator=(const RepeatableNumbers&) = delete;
  ~RepeatableNumbers();

 private:
  std::uint64_t count_ = 0;
  std::uint64_t* const outer_;
};

}  // namespace oncelog
