// Lays out the page and draws its charts.
#include "tools/bench/report/report_page.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

#include "tools/bench/measure/rounds.h"
#include "tools/bench/report/tail_text.h"
#include "tools/common/html/chart.h"
#include "tools/common/html/chart_lanes.h"
#include "tools/common/html/page.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using Curves = std::vector<html::Curve>;
using SeriesGroup = std::vector<const Series*>;

constexpr std::string_view kPageStyle = R"(
.warning{border:2px solid var(--bad);border-radius:4px;padding:.5rem .8rem;margin:.8rem 0}
.warning strong{color:var(--bad)}.note{color:var(--quiet);margin:.4rem 0}
h3{font-size:1rem;margin:1.4rem 0 .2rem}table{margin:.8rem 0;font-size:14px}td{white-space:nowrap}
td+td,th+th{text-align:right}dd{overflow-wrap:anywhere}
dl{grid-template-columns:fit-content(40%) 1fr}
)";

std::string heading(std::string_view tag, std::string_view title) {
  return html::element(tag, html::escaped(title));
}

std::string note_paragraph(std::string_view note) {
  return note.empty() ? "" : text("<p class=\"note\">{}</p>", html::escaped(note));
}

std::string table_element(const Table& table) {
  std::string rows;
  for (const std::vector<std::string>& row : table) {
    std::string cells;
    for (const std::string& cell : row) {
      cells += cell.starts_with("FAILED")
                   ? text("<td class=\"verdict bad\">{}</td>", html::escaped(cell))
                   : heading(rows.empty() ? "th" : "td", cell);
    }
    rows += html::element("tr", cells);
  }
  return html::element("table", rows);
}

std::string facts_element(const Facts& facts) {
  std::string items;
  for (const auto& [name, value] : facts)
    items += heading("dt", name) + heading("dd", value);
  return html::element("dl", items);
}

/// The smallest and largest value of one coordinate.
std::pair<double, double> extent_of(const Curves& curves, double Points::value_type::*coordinate) {
  std::pair<double, double> extent{HUGE_VAL, 0};
  for (const html::Curve& curve : curves) {
    for (const Points::value_type& point : curve.points) {
      extent.first = std::min(extent.first, point.*coordinate);
      extent.second = std::max(extent.second, point.*coordinate);
    }
  }
  return extent;
}

/// Has ticks at 1, 2 and 5 times the powers of ten, or only at the powers if those are too many.
html::Axis logarithmic_axis(std::pair<double, double> extent,
                            const std::function<std::string(double)>& tick_text) {
  constexpr std::ptrdiff_t kTicksMax = 9;
  std::vector<double> steps;
  for (int exponent = -3; exponent <= 12; ++exponent) {
    const double power = std::pow(10.0, exponent);
    steps.insert(steps.end(), {power, 2 * power, 5 * power});
  }
  const auto first = std::prev(std::upper_bound(steps.begin() + 1, steps.end() - 1, extent.first));
  const auto last = std::lower_bound(first + 1, steps.end() - 1, extent.second);
  html::Axis axis{.from = *first, .to = *last, .logarithmic = true, .ticks = {}};
  for (auto step = first; step <= last; ++step) {
    if (last - first < kTicksMax || (step - steps.begin()) % 3 == 0)
      axis.ticks.emplace_back(*step, tick_text(*step));
  }
  return axis;
}

html::Axis latency_axis(const Curves& curves) {
  return logarithmic_axis(extent_of(curves, &Points::value_type::second), [](double us) {
    if (us >= 1e6) return text("{:g} s", us / 1e6);
    return us >= 1e3 ? text("{:g} ms", us / 1e3) : text("{:g} µs", us);
  });
}

std::string rate_tick(double rate) {
  if (rate >= 1e6) return text("{:g}M/s", rate / 1e6);
  return rate >= 1e3 ? text("{:g}k/s", rate / 1e3) : text("{:g}/s", rate);
}

html::Axis rate_axis(const Curves& curves) {
  html::Axis axis =
      html::even_axis(1.02 * extent_of(curves, &Points::value_type::second).second, "", true);
  for (auto& [rate, label] : axis.ticks)
    label = rate_tick(rate);
  return axis;
}

/// Logarithmic in 1 / (1 - fraction), so that each further nine gets the same width.
html::Axis percentile_axis(const Curves& curves) {
  const double most = extent_of(curves, &Points::value_type::first).second;
  html::Axis axis{.from = 1,
                  .to = std::max(most, 2.0),
                  .logarithmic = true,
                  .ticks = {{1, "0 %"}, {2, "50 %"}}};
  if (most >= 10) axis.ticks.emplace_back(10, "90 %");
  for (std::size_t decimals = 0; std::pow(10.0, decimals + 2) <= most; ++decimals) {
    axis.ticks.emplace_back(std::pow(10.0, decimals + 2),
                            text("99{}{} %", decimals > 0 ? "." : "", std::string(decimals, '9')));
  }
  return axis;
}

html::Axis time_axis(const Curves& curves) {
  // Points are at the middle of their intervals, so half an interval follows the last one.
  const auto extent = extent_of(curves, &Points::value_type::first);
  return html::even_axis(std::min(extent.first, extent.second) + extent.second, " s", false);
}

html::Axis throughput_axis(const Curves& curves) {
  return logarithmic_axis(extent_of(curves, &Points::value_type::first), rate_tick);
}

using AxisMaker = html::Axis (*)(const Curves&);

std::string chart(std::string_view title, Curves curves, AxisMaker x, AxisMaker y) {
  std::erase_if(curves, [](const html::Curve& curve) { return curve.points.empty(); });
  if (curves.empty()) return heading("h3", title) + note_paragraph("Too few samples.");
  return heading("h3", title) + html::legend_chart(title, x(curves), y(curves), curves);
}

/// Latency over time, and below it a row of marks for each cause of stalls.
std::string timeline_chart(std::string_view title, const Curves& curves, const SeriesGroup& group) {
  std::vector<html::Lane> lanes;
  for (const Series* const series : group) {
    if (!series->tail || series->max_over_time.empty()) continue;
    for (const TailCause& cause : series->tail->causes) {
      html::Lane& lane = lanes.emplace_back();
      lane.name = (group.size() > 1 ? series->name + ": " : "") + cause_text(cause.name);
      for (const auto& [at_s, latency_us] : cause.marks)
        lane.marks.emplace_back(at_s, text("{} at {:.3f} s", duration_text(latency_us), at_s));
    }
  }
  return chart(title, curves, time_axis, latency_axis) +
         (lanes.empty() ? "" : html::lane_chart("Causes of stalls", time_axis(curves), lanes));
}

/// Draws each name in the same colour in all charts.
class ChartPainter {
 public:
  explicit ChartPainter(const std::vector<Series>& all) : by_name_(group_by_name(all)) {
    for (const SeriesGroup& group : by_name_)
      styles_.emplace(group.front()->name, styles_.size());
  }

  bool is_sweep() const {
    return std::ranges::any_of(by_name_, [](const SeriesGroup& one) { return one.size() > 1; });
  }

  std::string sweep_chart(std::size_t percentile) const {
    Curves curves;
    for (const SeriesGroup& group : by_name_) {
      html::Curve curve{.name = group.front()->name, .points = {}, .style = curves.size()};
      for (const Series* const series : group) {
        if (series->percentiles[percentile] < 0) continue;
        if (series->saturated()) curve.crosses.push_back(curve.points.size());
        curve.points.emplace_back(series->per_second, series->percentiles[percentile]);
      }
      curves.push_back(std::move(curve));
    }
    return chart(text("{} latency against completed throughput", kPercentiles[percentile].label),
                 std::move(curves), throughput_axis, latency_axis);
  }

  std::string detail_charts(const SeriesGroup& group) const {
    std::string out = chart("Latency by percentile", curves_of(group, &Series::by_percentile),
                            percentile_axis, latency_axis);
    if (group.size() == 1) {
      const Series& only = *group.front();
      out += timeline_chart("Latency over time",
                            {{"p50", only.p50_over_time, 0},
                             {"p99", only.p99_over_time, 1},
                             {"max", only.max_over_time, 2}},
                            group);
    } else {
      out += chart("Latency over time: p50", curves_of(group, &Series::p50_over_time), time_axis,
                   latency_axis);
      out +=
          timeline_chart("Latency over time: max", curves_of(group, &Series::max_over_time), group);
    }
    return out + chart("Operations per second over time", curves_of(group, &Series::rate_over_time),
                       time_axis, rate_axis);
  }

 private:
  Curves curves_of(const SeriesGroup& group, Points Series::*points) const {
    Curves curves;
    curves.reserve(group.size());
    for (const Series* const series : group) {
      curves.push_back({series->name + (series->saturated() ? " (overloaded)" : ""),
                        series->*points, styles_.at(series->name)});
    }
    return curves;
  }

  std::vector<SeriesGroup> by_name_;
  std::map<std::string, std::size_t> styles_;
};

std::string charts_of(const std::vector<Series>& all) {
  if (all.empty()) return {};
  const ChartPainter painter(all);
  const bool has_rounds =
      std::ranges::any_of(all, [](const Series& one) { return one.rounds > 1; });
  const std::string rounds_note =
      note_paragraph(has_rounds ? "On the time axes, the rounds follow one another." : "");
  if (!painter.is_sweep()) {
    SeriesGroup group;
    group.reserve(all.size());
    for (const Series& series : all)
      group.push_back(&series);
    return painter.detail_charts(group) + rounds_note;
  }
  std::string out = heading("h2", "Rate sweep");
  for (const std::string& note : saturation_notes(all))
    out += note_paragraph(note);
  out += painter.sweep_chart(kP50) + painter.sweep_chart(kP99) +
         note_paragraph("A cross marks a saturated run, which fell behind the offered rate.");
  for (const SeriesGroup& group : group_by_rate(all)) {
    const std::int64_t rate = group.front()->rate;
    out += heading("h2", rate > 0 ? text("At {} per second", rate) : "Closed loop") +
           painter.detail_charts(group) + rounds_note;
  }
  return out;
}

std::string steps_chart(const std::vector<Step>& steps) {
  std::vector<html::Bar> bars;
  for (const Step& step : steps) {
    if (step.p50_us() < 0) continue;
    const std::string tail = step.p99_us() < 0 ? "" : ", p99: " + duration_text(step.p99_us());
    bars.push_back({step.name, step.p50_us(), duration_text(step.p50_us()) + tail});
  }
  if (bars.empty()) return {};
  return heading("h3", "Median time of each step") +
         html::bar_chart("Median time of each step", bars);
}

std::string contest_charts(const std::vector<Contest>& contests) {
  std::string out;
  for (const Contest& contest : contests) {
    std::vector<html::Bar> bars;
    bars.reserve(contest.sides.size());
    for (const Side& side : contest.sides) {
      const double value = median(side.rounds);
      bars.push_back({side.name, value, contest.value_text(value)});
    }
    if (std::ranges::none_of(bars, [](const html::Bar& bar) { return bar.value > 0; })) continue;
    const std::string title =
        text("{} ({} is better)", contest.title(), contest.is_duration ? "lower" : "higher");
    out += heading("h3", title) + html::bar_chart(title, bars);
  }
  return out;
}

std::string verdict_paragraphs(const Report& report) {
  std::string out;
  if (!report.limits_verdict.empty()) {
    out = text("<p class=\"verdict {}\">{}</p>",
               report.limits_verdict.starts_with("passed") ? "good" : "bad",
               html::escaped(report.limits_verdict));
  }
  for (const std::string& verdict : verdicts_of(report))
    out += text("<p class=\"verdict\">{}</p>", html::escaped(verdict));
  const TailVerdict tail = tail_verdict(report.series);
  if (tail.finding.empty()) return out;
  return out + text("<p class=\"verdict\">{}</p><p>Next step: {}</p>", html::escaped(tail.finding),
                    html::escaped(tail.next_step));
}

}  // namespace

std::string to_html(const Report& report) {
  std::string out = verdict_paragraphs(report);
  for (const std::string& warning : warnings_of(report)) {
    out += text("<p class=\"warning\" role=\"alert\"><strong>Warning:</strong> {}</p>",
                html::escaped(warning));
  }
  out += contest_charts(report.contests);
  for (const Table& table : report.tables)
    out += table_element(table);
  for (const std::string& note : report.notes)
    out += note_paragraph(note);
  for (const Table& table : {report.limits, results_table(report.series),
                             spread_table(report.series), causes_table(report.series)}) {
    if (!table.empty()) out += table_element(table);
  }
  if (const Table comparison = comparison_table(report.series);
      report.compares_series && !comparison.empty()) {
    out += table_element(comparison) +
           note_paragraph("Ratios are to the first row of the same offered rate.");
  }
  out += note_paragraph(omission_note(report.series)) + charts_of(report.series) +
         steps_chart(report.steps) + heading("h2", "Options") + facts_element(report.options) +
         heading("h2", "Environment") + facts_element(report.environment.facts);
  return html::page(report.title, out, kPageStyle);
}

}  // namespace oncelog::tools::bench
