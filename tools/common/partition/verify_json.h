// Findings of a verification as JSON.
#pragma once

#include "oncelog/verify.h"

#include "tools/common/json.h"

namespace oncelog::tools {

inline Json finding_json(const VerifyFinding& finding) {
  return Json::object({{"file", finding.file},
                       {"position", finding.position},
                       {"offset", finding.offset},
                       {"severity", to_string(finding.severity)},
                       {"what", finding.what}});
}

}  // namespace oncelog::tools
