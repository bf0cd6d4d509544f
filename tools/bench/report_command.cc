// `oncelog bench report`: overlays saved runs.
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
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
  std::string title;
  std::string html_path;
};

Result<bench::Report> load_overlay(const OverlayArguments& arguments) {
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
    if (arguments.files.size() == 1 && arguments.labels.empty()) return report;
    std::string label = arguments.labels.empty() ? std::filesystem::path(file).stem().string()
                                                 : arguments.labels[runs.size()];
    runs.push_back({std::move(label), std::move(report).value()});
  }
  return bench::overlay(runs);
}

int run_overlay(const OverlayArguments& arguments) {
  Result<bench::Report> report = load_overlay(arguments);
  if (!report.ok()) return fail(report.error());
  if (!arguments.title.empty()) report->title = arguments.title;
  print_report(*report);
  if (arguments.html_path.empty()) return kExitFine;
  const Status written = html::write_page(to_html(*report), arguments.html_path);
  return written.ok() ? kExitFine : fail(written.error());
}

}  // namespace

void add_bench_report(Command& bench) {
  const auto arguments = std::make_shared<OverlayArguments>();
  bench
      .add("report",
           "Compare saved benchmark runs in one table and one HTML page.\n"
           "Reads files written with --save or --json. Ratios are to the first file. Runs with\n"
           "the same label and different rates are plotted as a sweep.",
           "oncelog bench report before.json after.json --html compared.html")
      .paths("FILE", arguments->files, "saved runs")
      .texts("--label", arguments->labels, "a name for each file in order (default: file names)")
      .text("--title", arguments->title, "title of the page")
      .text("--html", arguments->html_path, "write an HTML page that overlays the runs")
      .action([arguments] { return run_overlay(*arguments); });
}

}  // namespace oncelog::tools
