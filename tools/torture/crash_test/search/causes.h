// The operations to blame for a reduced crash state, and the causes that a run has already found.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/torture/crash_test/search/crash_state.h"

namespace oncelog::crash_test {

enum class CauseKind : std::uint8_t {
  kUnsynced,   ///< a later operation or line depends on a change that is not durable
  kTorn,       ///< a part of a write is enough to fail
  kPremature,  ///< the state after the operation fails even if nothing is lost
  kFailed,     ///< an injected error is mishandled
};

/// An id begins with one of these. Users commit ids to baseline files, so their form must not
/// change.
inline constexpr auto kCauseKindNames =
    std::to_array<std::string_view>({"unsynced", "torn", "premature", "failed"});
/// Joins the ids of losses that fail only together.
inline constexpr std::string_view kIdSeparator = " + ";
/// Ends the id of a loss that follows a fault or restart.
inline constexpr auto kIdContexts =
    std::to_array<std::string_view>({" after a fault", " after a restart"});
/// Ends the id of a cause that was found before anything was acknowledged. Without stacks, a first
/// start and a later update can share a call site, and a baseline must be able to accept only one.
inline constexpr std::string_view kFirstStartContext = " before the first line";

/// For example "unsynced write log-* in append < main". It has no address, line number or random
/// name. Empty if the state precedes the first operation. REQUIRES: `reduced` is minimal.
std::string cause_id(const Trace& trace, const CrashState& reduced, IdForm form);

/// Whether the trace's fault explains the failure of a reduced state.
bool is_caused_by_fault(const Trace& trace, const CrashState& reduced);

/// Identifies causes by their call sites, which is cheap, but valid only within one run.
class FoundCauses {
 public:
  /// Whether the cause of this reduced state was found before. A cause that was found in a first
  /// start does not explain a failure with acknowledged lines.
  bool contains(const Trace& trace, const CrashState& reduced, bool is_first_start) const;
  /// The cause then explains the failures that have the same id in `form`.
  void add(const Trace& trace, const CrashState& reduced, bool is_first_start, IdForm form);
  /// Removes the losses that are known to fail, because they would hide other causes.
  CrashState without_found_losses(const Trace& trace, CrashState state) const;

 private:
  using Keys = std::set<std::uint64_t>;  // of the operations that fail together

  bool is_known(const Keys& keys, bool is_first_start) const;

  std::map<Keys, bool> causes_;  // true: found only in a first start
};

}  // namespace oncelog::crash_test
