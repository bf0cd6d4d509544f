// Rendering: facts, one line chart, one bar chart, tables, failures.
#include "tools/torture/report/html_report.h"

#include <algorithm>

#include "tools/common/html/chart.h"
#include "tools/common/html/page.h"

namespace oncelog::torture {
namespace {

using html::element;
using html::escaped;

std::string states_chart(const std::vector<html::Curve>& curves) {
  double seconds_max = 0;
  double count_max = 0;
  for (const html::Curve& curve : curves) {
    for (const auto& [seconds, count] : curve.points) {
      seconds_max = std::max(seconds_max, seconds);
      count_max = std::max(count_max, count);
    }
  }
  return html::line_chart("Crash states over time", html::even_axis(seconds_max, " s", false),
                          html::even_axis(count_max, "", true), curves);
}

std::string faults_chart(const std::vector<HtmlReport::Bar>& faults) {
  std::vector<html::Bar> bars;
  for (const HtmlReport::Bar& fault : faults)
    bars.push_back({fault.name, fault.percent, html::number(fault.percent) + " %"});
  return html::bar_chart("Share of crash states by fault", bars);
}

std::string table_html(const HtmlReport::Table& table) {
  std::string out = element("h2", escaped(table.title)) + "<table><tr>";
  for (const std::string& cell : table.head)
    out += element("th", escaped(cell));
  out += "</tr>";
  for (const std::vector<std::string>& row : table.rows) {
    out += "<tr>";
    for (const std::string& cell : row)
      out += element("td", escaped(cell));
    out += "</tr>";
  }
  return out + "</table>";
}

}  // namespace

std::string to_html(const HtmlReport& report) {
  std::string out = report.passed ? "<p class=\"verdict good\">No guarantee was violated.</p>"
                                  : "<p class=\"verdict bad\">Guarantees were violated.</p>";
  out += "<dl>";
  for (const HtmlReport::Fact& fact : report.facts)
    out += element("dt", escaped(fact.name)) + element("dd", escaped(fact.value));
  out += "</dl>";
  if (!report.states.empty()) {
    out += element("h2", "Crash states over time") + states_chart(report.states);
  }
  if (!report.faults.empty()) {
    out += element("h2", "Faults: share of the crash states that met each") +
           faults_chart(report.faults);
  }
  for (const HtmlReport::Table& table : report.tables)
    out += table_html(table);
  if (!report.failures.empty()) out += element("h2", "Failures");
  for (const HtmlReport::FailureRow& trouble : report.failures) {
    out += "<details open>" + element("summary", escaped(trouble.title));
    if (!trouble.trace.empty()) out += element("pre", escaped(trouble.trace));
    out += "</details>";
  }
  return html::page(report.title, out);
}

Status write_html(const HtmlReport& report, const std::string& path) {
  return html::write_page(to_html(report), path);
}

}  // namespace oncelog::torture
