// What runs of `torture cluster` did, checked and found.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/torture/check/violation.h"

namespace oncelog::tools::broker::simulation {

using torture::Invariant;

/// The keys are string literals.
using NamedCounts = std::map<std::string_view, std::uint64_t>;

struct Findings {
  struct Violation {
    std::uint64_t seed = 0;
    Invariant invariant = Invariant::kUnexpectedError;
    std::int64_t time_ms = 0;  ///< since the start of the run
    std::string what;
  };

  NamedCounts faults;        ///< those that were injected
  NamedCounts events;        ///< what the clients and the cluster did
  NamedCounts commit_steps;  ///< at which a leader was replaced
  torture::CheckCounts checks;
  std::vector<Violation> violations;  ///< of each seed, the first for each guarantee
  std::uint64_t trace_hash = 0;       ///< equal for equal runs; the sum over several seeds

  bool has(Invariant invariant) const {
    return std::ranges::count(violations, invariant, &Violation::invariant) > 0;
  }
  void add(const Findings& other) {
    for (const auto counts : {&Findings::faults, &Findings::events, &Findings::commit_steps}) {
      for (const auto& [name, count] : other.*counts)
        (this->*counts)[name] += count;
    }
    checks.add(other.checks);
    violations.insert(violations.end(), other.violations.begin(), other.violations.end());
    trace_hash += other.trace_hash;
  }
};

}  // namespace oncelog::tools::broker::simulation
