// `oncelog bench report`: overlays saved runs, and checks limits on them.
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/report/limits.h"
#include "tools/bench/report/report_page.h"
#include "tools/bench/report/saved_report.h"
#include "tools/common/html/page.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct OverlayArguments {
  std::vector<std::string> files;
  std::vector<std::string> labels;
  std::vector<std::string> latency_limits;
  std::vector<std::string> rate_limits;
  std::string title;
  std::string html_path;
};

Result<std::vector<bench::Limit>> limits_of(const OverlayArguments& arguments) {
  std::vector<bench::Limit> limits;
  for (const std::string& given : arguments.latency_limits) {
    ONCELOG_TRY_ASSIGN(limits.emplace_back(), bench::parse_latency_limit(given));
  }
  for (const std::string& given : arguments.rate_limits) {
    ONCELOG_TRY_ASSIGN(limits.emplace_back(), bench::parse_rate_limit(given));
  }
  return limits;
}

Result<std::vector<bench::LabelledReport>> load_runs(const OverlayArguments& arguments) {
  if (!arguments.labels.empty() && arguments.labels.size() != arguments.files.size()) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("give one --label per file: found {} for {} files",
                           arguments.labels.size(), arguments.files.size()));
  }
  std::vector<bench::LabelledReport> runs;
  for (const std::string& file : arguments.files) {
    ONCELOG_TRY_ASSIGN(const std::string saved, read_text_file(file));
    Result<bench::Report> report = bench::parse_report(saved);
    if (!report.ok()) return Error(report.error()).at(file);
    std::string label = arguments.labels.empty() ? std::filesystem::path(file).stem().string()
                                                 : arguments.labels[runs.size()];
    runs.push_back({std::move(label), std::move(report).value()});
  }
  return runs;
}

std::string limits_verdict(const Result<bench::LimitResults>& checked) {
  if (!checked.ok()) return text("NOT CHECKED: {}", checked.error().message);
  const std::size_t count = checked->table.size() - 1;
  return text("{}: {} of {} met", checked->failed == 0 ? "passed" : "FAILED",
              count - checked->failed, count_text(count, "limit"));
}

/// Returns the exit code.
Result<int> run_overlay(const OverlayArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const std::vector<bench::Limit> limits, limits_of(arguments));
  ONCELOG_TRY_ASSIGN(const std::vector<bench::LabelledReport> runs, load_runs(arguments));
  bench::Report report = runs.front().report;
  if (runs.size() > 1 || !arguments.labels.empty()) {
    ONCELOG_TRY_ASSIGN(report, bench::overlay(runs));
  }
  if (!arguments.title.empty()) report.title = arguments.title;
  // The figures are shown even if a limit cannot be checked, because they explain why.
  const Result<bench::LimitResults> checked =
      limits.empty() ? bench::LimitResults() : check_limits(limits, runs);
  if (checked.ok()) {
    report.limits = checked->table;
    std::vector<std::string>& warnings = report.environment.warnings;
    warnings.insert(warnings.end(), checked->warnings.begin(), checked->warnings.end());
  }
  if (!limits.empty()) report.limits_verdict = limits_verdict(checked);
  print_report(report);
  if (!arguments.html_path.empty())
    ONCELOG_TRY(html::write_page(to_html(report), arguments.html_path));
  ONCELOG_TRY(checked);
  if (limits.empty()) return kExitFine;
  print_line("\n{}", report.limits_verdict);
  return checked->failed == 0 ? kExitFine : kExitDamaged;
}

}  // namespace

void add_bench_report(Command& bench) {
  const auto arguments = std::make_shared<OverlayArguments>();
  bench
      .add("report",
           "Compare saved benchmark runs, and check limits on latency and rate.\n"
           "Reads files written with --save or --json. Ratios are to the first file. Runs with\n"
           "the same label and different rates are plotted as a sweep. Warns if workloads differ.\n"
           "Limits apply to the median of the rounds at every rate. A factor such as 1.3x is\n"
           "relative to the first file, which is then not checked. Exits with 1 if a limit is\n"
           "not met, and warns if the rounds differ too much for it.\n"
           "The figures are p50, p90, p99, p99.9, p99.99 and max, in us, ms or s. max comes from\n"
           "all samples, as does a percentile for which a round has too few. An overloaded run\n"
           "fails every limit on latency. No limit applies to the bare device of --with-device.\n"
           "Exits with 2 if a limit cannot be checked: there are too few samples, a sweep ended\n"
           "with an error, or the first file is overloaded or has other rates or targets.",
           "oncelog bench report before.json after.json --max-latency p50=1.3x --html runs.html")
      .paths("FILE", arguments->files, "saved runs")
      .texts("--label", arguments->labels, "a name for each file in order (default: file names)")
      .texts("--max-latency", arguments->latency_limits,
             "limit on a percentile or on max, such as p99=5ms or p50=1.3x; repeatable")
      .texts("--min-rate", arguments->rate_limits,
             "limit on the completed operations per second, such as 4900 or 0.95x; repeatable")
      .text("--title", arguments->title, "title of the page")
      .text("--html", arguments->html_path, "write an HTML page that overlays the runs")
      .action([arguments] {
        const Result<int> code = run_overlay(*arguments);
        return code.ok() ? *code : fail(code.error());
      });
}

}  // namespace oncelog::tools
