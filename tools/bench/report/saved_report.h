// Reports as JSON: saving them, loading them, and overlaying several.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/report/report.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

/// Returns a command's `summary` with the report's members. `parse_report` can read them if the
/// report has series.
Json with_report(Json summary, const Report& report);

/// The result has no steps.
/// Errors:
/// - kInvalidArgument: `saved` is not JSON, or the named member is missing or invalid.
Result<Report> parse_report(std::string_view saved);

struct LabelledReport {
  std::string label;
  Report report;
};

/// Combines reports. Series are renamed after their label, so runs with one label and different
/// rates form a sweep. Facts that differ between the runs are listed for each, and a workload
/// that differs from the first run's gets a warning.
/// Errors:
/// - kInvalidArgument: two series have the same name and rate.
Result<Report> overlay(const std::vector<LabelledReport>& runs);

}  // namespace oncelog::tools::bench
