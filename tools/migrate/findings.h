// Collects every reason to refuse a migration, so that one run reports them all.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::migrate {

struct Findings {
  std::vector<std::string> refusals;
  std::vector<std::string> notes;
  bool resumed = false;  ///< the target may hold aborted records of an interrupted run

  /// kPolicyViolation if there are refusals.
  Status verdict() const {
    if (refusals.empty()) return {};
    return make_error(ErrorCode::kPolicyViolation, "the migration was refused");
  }
};

}  // namespace oncelog::tools::migrate
