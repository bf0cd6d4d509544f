// What `torture disk` prints: failures and the summary as JSON, the table as Markdown, a page of
// HTML.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tools/common/json.h"
#include "tools/torture/disk/run.h"
#include "tools/torture/report/html_report.h"

namespace oncelog::tools {

/// The requested file systems that are available here, and the results.
struct DiskReport {
  struct Skipped {
    torture::disk::FileSystemKind kind;
    std::string why;
  };
  using Curve = std::vector<std::pair<double, double>>;

  std::vector<torture::disk::FileSystemKind> file_systems;
  std::vector<Skipped> skipped;
  std::int64_t seed = 0;
  bool lie = false;
  torture::disk::RunResult result;
  std::vector<Curve> curves;  ///< seconds, crash states; by file system, as in `file_systems`
};

/// One JSON line each.
void print_disk_failures(const DiskReport& report);
void print_disk_summary(const DiskReport& report);
Json disk_summary_json(const DiskReport& report);
/// As Markdown, to be put into a document.
void print_disk_table(const DiskReport& report);
Json disk_table_json(const DiskReport& report);
torture::HtmlReport disk_html(const DiskReport& report);

}  // namespace oncelog::tools
