// Runs the bare-I/O programs of bench/baseline, which are installed with this program.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/json.h"

namespace oncelog::tools::bench {

inline constexpr std::string_view kBaselineProgram = "oncelog-baseline";

/// Runs `program` (see `program_beside`) with `arguments`, waits for it, and returns the JSON
/// object that is the last line it printed. kNotFound when it is missing, kIo when it fails.
Result<Json> run_program(std::string_view program, const std::vector<std::string>& arguments);

/// A number among the members of an answer; 0 when there is none of that name.
double number_in(const Json& answer, std::string_view figure);

/// The same for oncelog-baseline, and one number of its answer.
Result<double> run_baseline(const std::vector<std::string>& arguments, std::string_view figure);

}  // namespace oncelog::tools::bench
