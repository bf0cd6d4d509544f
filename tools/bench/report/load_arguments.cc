// Declares the shared options and writes reports.
#include "tools/bench/report/load_arguments.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "tools/bench/report/report_page.h"
#include "tools/bench/report/saved_report.h"
#include "tools/common/html/page.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

Result<std::vector<std::int64_t>> parse_rates(std::string_view list) {
  constexpr std::int64_t kRateMax = 10'000'000;
  std::set<std::int64_t> rates;
  for (std::size_t begin = 0; begin <= list.size();) {
    const std::string_view word = list.substr(begin, list.find(',', begin) - begin);
    const char* const end = word.data() + word.size();
    std::int64_t rate = 0;
    if (std::from_chars(word.data(), end, rate).ptr != end || rate < 1 || rate > kRateMax) {
      return make_error(
          ErrorCode::kInvalidArgument,
          text("--sweep: \"{}\" is not an integer in the range 1..{}", word, kRateMax));
    }
    rates.insert(rate);
    begin += word.size() + 1;
  }
  return std::vector<std::int64_t>(rates.begin(), rates.end());
}

/// Tries every file, so that one wrong name does not lose the others. Returns the first error.
Status write_report_files(const LoadOutput& output, const std::string& json,
                          const LoadArguments& arguments) {
  Status first;
  const auto write = [&first](const std::string& contents, const std::string& path) {
    const Status written = html::write_page(contents, path);
    if (first.ok()) first = written;
  };
  if (!arguments.save_path.empty()) write(json + '\n', arguments.save_path);
  if (!arguments.hdr_path.empty()) write(to_hdr_text(output.latency), arguments.hdr_path);
  if (!arguments.html_path.empty()) write(to_html(output.report), arguments.html_path);
  return first;
}

}  // namespace

void add_load_options(Command& command, LoadArguments& arguments, std::string_view directory_help) {
  command
      .seconds("--seconds", arguments.times.run_ms, "duration of the measurement", 10, 86'400'000)
      .seconds("--warm-up", arguments.times.warm_up_ms, "seconds to run before measuring", 0,
               3'600'000)
      .text("--dir", arguments.directory, directory_help)
      .flag("--json", arguments.json, "print a JSON object")
      .text("--hdr", arguments.hdr_path, "write percentiles for HdrHistogram's plotters")
      .text("--html", arguments.html_path,
            "write an HTML report with latency and throughput charts")
      .text("--save", arguments.save_path, "write the JSON object to a file, for `bench report`");
}

void add_sweep_options(Command& command, LoadArguments& arguments) {
  command
      .text("--sweep", arguments.sweep,
            "RATE,RATE,...: measure each rate and report where saturation begins")
      .number("--rounds", arguments.rounds, "runs at each rate; the report gives their spread", 1,
              1000);
}

Result<std::vector<std::int64_t>> rates_of(const LoadArguments& arguments) {
  if (arguments.sweep.empty()) return std::vector<std::int64_t>{arguments.times.rate};
  if (arguments.times.rate != 0 || !arguments.hdr_path.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--sweep cannot be combined with --rate or --hdr");
  }
  return parse_rates(arguments.sweep);
}

std::string load_text(const std::vector<std::int64_t>& rates, std::string_view operations) {
  if (rates.front() == 0) return "closed loop";
  std::string out = "open loop";
  for (const std::int64_t rate : rates)
    out += text(", {}", rate);
  return text("{} {} per second", out, operations);
}

void LoadOutput::add_missing(const std::vector<std::string>& reasons) {
  report.notes.insert(report.notes.end(), reasons.begin(), reasons.end());
  summary.set("missing", Json::array_of(reasons));
}

int give_report(const LoadOutput& output, const LoadArguments& arguments) {
  const std::string json = to_text(with_report(output.summary, output.report));
  // Print first, so that a wrong file name does not lose the results.
  if (arguments.json) {
    print_line("{}", json);
  } else {
    print_report(output.report);
  }
  const Status written = write_report_files(output, json, arguments);
  return written.ok() ? kExitFine : fail(written.error());
}

}  // namespace oncelog::tools::bench
