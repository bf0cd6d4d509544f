// Processes that only compute, as neighbours of what is measured.
#pragma once

#include <sys/types.h>

#include <utility>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::bench {

/// They run while this object lives.
class Spinners {
 public:
  /// Starts `count` of them: oncelog-baseline, which must lie beside this program.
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
