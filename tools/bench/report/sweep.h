// The loop over the rates and rounds of `bench append`, `fetch`, `txn`, `e2e` and `broker`.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/report/load_arguments.h"

namespace oncelog::tools::bench {

/// What a command reports about one rate. The loop adds the series, the load and the time.
struct RateOutput {
  Report report;
  Json summary;        ///< the command's own JSON members
  Facts figures = {};  ///< unlike the report's options, these are listed for each rate
};

struct Sweep {
  std::string_view operations;  ///< such as "appends"
  /// The names of the series. The rounds of several targets are interleaved.
  std::vector<std::string> targets;
  /// Measures one round of a target.
  std::function<Result<LoadResult>(std::size_t target, const LoadTimes& times)> run;
  /// Called after the last round of each rate, with the sum of the first target's rounds.
  std::function<RateOutput(const LoadResult& total)> describe;
  /// With --sweep, the JSON has each rate's summary in "runs". If false, it has only the last.
  bool lists_runs = true;
};

struct SweepResult {
  std::optional<LoadOutput> output;  ///< of the rates that finished, if any did
  Status status = {};                ///< the error that ended the sweep
};

/// Measures all rounds of each rate, with progress on a terminal, and stops at the first error.
SweepResult run_sweep(const Sweep& sweep, const LoadArguments& arguments);

/// Gives the report, and then prints the error. Returns the exit code, or ends the process if an
/// interrupt was deferred.
int report_sweep(const SweepResult& result, const LoadArguments& arguments);

}  // namespace oncelog::tools::bench
