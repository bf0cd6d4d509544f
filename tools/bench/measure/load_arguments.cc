// Options and output that the measuring commands share.
#include "tools/bench/measure/load_arguments.h"

#include "tools/common/text.h"

namespace oncelog::tools::bench {

void add_load_options(Command& command, LoadArguments& arguments, std::string_view directory_help) {
  command
      .seconds("--seconds", arguments.times.run_ms, "duration of the measurement", 10, 86'400'000)
      .seconds("--warm-up", arguments.times.warm_up_ms, "seconds to run before measuring", 0,
               3'600'000)
      .text("--dir", arguments.directory, directory_help)
      .flag("--json", arguments.json, "print a JSON object")
      .text("--hdr", arguments.files.hdr, "write percentiles for HdrHistogram's plotters")
      .text("--html", arguments.files.html,
            "write an HTML report with latency and throughput charts");
}

int give_report(const Report& report, const Json& summary, const LoadArguments& arguments) {
  if (const Status written = write_files(report, arguments.files); !written.ok()) {
    return fail(written.error());
  }
  if (arguments.json) {
    print_line("{}", to_text(summary));
  } else {
    print_report(report);
  }
  return kExitFine;
}

}  // namespace oncelog::tools::bench
