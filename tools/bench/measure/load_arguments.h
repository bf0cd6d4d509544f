// What every command that runs a load is told alike, and how it gives its report.
#pragma once

#include <string>
#include <string_view>

#include "tools/bench/measure/default_directory.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/measure/report.h"
#include "tools/common/cli.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

struct LoadArguments {
  LoadTimes times{.warm_up_ms = 1000, .run_ms = 5000};
  std::string directory = default_directory();
  bool json = false;
  ReportFiles files;
};

/// --seconds, --warm-up, --dir, --json, --hdr and --html. `arguments` lives as the command's do.
void add_load_options(Command& command, LoadArguments& arguments, std::string_view directory_help);

/// Writes the files that were asked for and prints the report, or `summary` with --json. Returns
/// the exit code.
int give_report(const Report& report, const Json& summary, const LoadArguments& arguments);

}  // namespace oncelog::tools::bench
