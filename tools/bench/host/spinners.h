// CPU-bound processes that compete with a benchmark.
#pragma once

#include <sys/types.h>

#include <utility>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::bench {

/// They run while this object lives.
class Spinners {
 public:
  /// Starts `count` processes of oncelog-baseline.
  static Result<Spinners> start(int count);
  Spinners(const Spinners&) = delete;
  Spinners& operator=(const Spinners&) = delete;
  Spinners(Spinners&& other) noexcept : processes_(std::exchange(other.processes_, {})) {}
  Spinners& operator=(Spinners&&) = delete;
  ~Spinners();

 private:
  Spinners() = default;
  std::vector<::pid_t> processes_;
};

}  // namespace oncelog::tools::bench
