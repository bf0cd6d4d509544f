// Runs the bare-I/O programs of bench/baseline, which are installed with this program.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/measure/run_figures.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

inline constexpr std::string_view kBaselineProgram = "oncelog-baseline";

/// Runs `program` (see `program_beside`) with `arguments`, waits for it, and returns the JSON
/// object that is the last line it printed. kNotFound when it is missing, kIo when it fails.
Result<Json> run_program(std::string_view program, const std::vector<std::string>& arguments);

/// The member `figure` of a program's output, or 0 if it is missing.
double number_in(const Json& output, std::string_view figure);
RunFigures figures_in(const Json& output);

/// Runs oncelog-baseline and returns one figure of its output.
Result<double> run_baseline(const std::vector<std::string>& arguments, std::string_view figure);

}  // namespace oncelog::tools::bench
