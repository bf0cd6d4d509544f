// A torture run as one HTML file that needs nothing else: no script, no font, no network.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/html/chart.h"

namespace oncelog::torture {

struct HtmlReport {
  struct Fact {
    std::string name;
    std::string value;
  };
  struct Bar {
    std::string name;
    double percent = 0;
  };
  struct Table {
    std::string title;
    std::vector<std::string> head;
    std::vector<std::vector<std::string>> rows;
  };
  struct FailureRow {
    std::string title;  ///< one line
    std::string trace;  ///< many; may be empty
  };

  std::string title;
  bool passed = true;
  std::vector<Fact> facts;
  /// Crash states over seconds, of a layer: sim, kill, or a file system.
  std::vector<html::Curve> states;
  std::vector<Bar> faults;    ///< share of the states that met each
  std::vector<Table> tables;  ///< file systems, planted faults
  std::vector<FailureRow> failures;
};

/// Text from anywhere is escaped.
std::string to_html(const HtmlReport& report);
/// Replaces `path`. kIo when it cannot be written.
Status write_html(const HtmlReport& report, const std::string& path);

}  // namespace oncelog::torture
