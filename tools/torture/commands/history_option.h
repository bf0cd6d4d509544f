// The files that the torture modes write: --history and --html.
#pragma once

#include <functional>
#include <ostream>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::tools {

inline constexpr std::string_view kFailingHistoryHelp =
    "write the first failing history to this file as JSON lines";
inline constexpr std::string_view kHistoryHelp = "write the history to this file as JSON lines";

/// Replaces the file with the output of `write`. Does nothing for an empty path.
/// Errors: kIo.
Status export_history(const std::string& path, const std::function<void(std::ostream&)>& write);

/// Fails if the report cannot be written, so that a wrong path is noticed before a run. Leaves the
/// file as it was, and does nothing for an empty path.
/// Errors: kIo.
Status check_report_path(const std::string& path);

/// Empties the file before a run, so that a wrong path fails at once and a passing run leaves no
/// history of an earlier one.
inline Status clear_history(const std::string& path) {
  return export_history(path, [](std::ostream& /*out*/) {});
}

}  // namespace oncelog::tools
