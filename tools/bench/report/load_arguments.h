// The options and outputs that all commands with a timed load share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/measure/default_directory.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/report/report.h"
#include "tools/common/cli.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

struct LoadArguments {
  LoadTimes times{.warm_up_ms = 1000, .run_ms = 5000};
  std::string directory = default_directory();
  std::string sweep;
  std::int64_t rounds = 1;
  bool json = false;
  // Output files; empty: not written.
  std::string hdr_path;
  std::string html_path;
  std::string save_path;
};

/// --seconds, --warm-up, --dir, --json, --hdr, --html and --save. `arguments` outlives the command.
void add_load_options(Command& command, LoadArguments& arguments, std::string_view directory_help);
/// --sweep and --rounds, for the commands that use `run_sweep`.
void add_sweep_options(Command& command, LoadArguments& arguments);

/// The rates of --sweep in rising order, or else only `times.rate`.
/// Errors:
/// - kInvalidArgument: the list is malformed, or --rate or --hdr is also given.
Result<std::vector<std::int64_t>> rates_of(const LoadArguments& arguments);
/// "open loop, 100, 200 appends per second" or "closed loop".
std::string load_text(const std::vector<std::int64_t>& rates, std::string_view operations);

struct LoadOutput {
  Report report;
  Json summary;            ///< the command's own JSON members
  Histogram latency = {};  ///< for --hdr

  /// Adds the reasons why some peers did not run: as notes, and as the member "missing".
  void add_missing(const std::vector<std::string>& reasons);
};

/// Writes the requested files and prints the report as text or JSON. Returns the exit code.
int give_report(const LoadOutput& output, const LoadArguments& arguments);

}  // namespace oncelog::tools::bench
