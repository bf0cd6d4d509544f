// `oncelog torture self-test`: plants each fault and runs seeds until it is found.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/check/violation.h"

namespace oncelog::torture {

/// The row that plants nothing.
inline constexpr std::string_view kControlName = "none";

struct SelfTestOptions {
  std::uint64_t first_seed = 1;
  std::uint64_t seeds_max = 400;  ///< budget per fault
  std::size_t jobs = 2;           ///< processes at the same time
  std::vector<std::string> only;  ///< names; empty: all
  /// If set, the file for the history of the seed that detects the first of `only`, or without
  /// one, of a violation in the control.
  std::string history;
};

/// How one fault was found, or that it was not.
struct FoundFault {
  std::string_view name;
  std::string_view what;
  bool found = false;
  std::uint64_t seed = 0;    ///< of the run that found it, or the last one
  std::uint64_t states = 0;  ///< crash states until then
  std::string by;            ///< the violated guarantee, or the signal that ended the engine
  CheckCounts checks;
};

/// Returns one row per fault, in the order of `planted_faults`, and then the control, which repeats
/// the detecting seeds without a fault and must find nothing. Passes each row to `each` when it is
/// complete. Each search has its own process, because a faulty engine may abort. Fails with
/// kInvalidArgument for an unknown name, or if this program's engine has no planted faults.
Result<std::vector<FoundFault>> run_self_test(const SelfTestOptions& options,
                                              const std::function<void(const FoundFault&)>& each);

}  // namespace oncelog::torture
