// Describes the cause of a reduced crash state, and tests the sync that would remove it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/crash_test/search/reduction.h"

namespace oncelog::crash_test {

struct Cause {
  std::string operation;
  std::string file;
  std::string problem;            ///< continues the sentence that `operation` begins
  std::string missing_sync = {};  ///< the path to sync; empty if no sync would help
  std::vector<std::string> stack = {};
};

/// The result of a replay with the missing syncs.
enum class Confirmation : std::uint8_t {
  kNotTried,
  kPasses,
  kOtherLossesFail,  ///< the reduced state passes, but more syncs are missing
  kStillFails,
};

struct Diagnosis {
  CrashState state;  ///< the reduced one
  bool is_minimal = true;
  std::vector<Cause> causes = {};
  Confirmation confirmation = Confirmation::kNotTried;
  bool fails_when_journaled = false;
};

struct DiagnosisOptions {
  MetadataMode ordering = MetadataMode::kStrict;
  /// Runs the user's check.
  std::function<Result<bool>(const FileTree&, std::string_view lines)> fails;
};

/// REQUIRES: `reduction` is that of `original`.
Result<Diagnosis> diagnose(const Trace& trace, const CrashState& original,
                           const Reduction& reduction, const DiagnosisOptions& options);

}  // namespace oncelog::crash_test
