// Rendering what was measured.
#include "tools/bench/measure/report.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include "tools/common/html/chart.h"
#include "tools/common/html/page.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

double micros(std::int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1000;
}

/// In the unit that suits it, e.g. 43.1 and "µs".
std::pair<double, std::string_view> with_unit(double nanoseconds) {
  for (const auto& [unit, size] :
       {std::pair("s", 1e9), std::pair("ms", 1e6), std::pair("µs", 1e3)}) {
    if (nanoseconds >= size) return {nanoseconds / size, unit};
  }
  return {nanoseconds, "ns"};
}

/// Three digits: "43.1 µs", "1.20 ms".
std::string duration_text(std::int64_t nanoseconds) {
  const auto [value, unit] = with_unit(static_cast<double>(nanoseconds));
  return text("{:.{}f} {}", value, value >= 100 || unit == "ns" ? 0 : value >= 10 ? 1 : 2, unit);
}

/// Enclosed by 1, 2 or 5 times a power of ten; these are its ticks, or the powers alone where they
/// are many.
html::Axis latency_axis(double least, double most) {
  constexpr std::ptrdiff_t kTicksMax = 8;
  std::vector<double> steps;
  double power = 1;
  while (power <= 1e12) {
    steps.insert(steps.end(), {power, 2 * power, 5 * power});
    power *= 10;
  }
  const auto first = std::prev(std::upper_bound(steps.begin(), steps.end(), least));
  const auto last = std::max(std::lower_bound(steps.begin(), steps.end(), most), first + 1);
  html::Axis axis;
  axis.logarithmic = true;
  axis.from = *first;
  axis.to = *last;
  for (auto step = first; step <= last; ++step) {
    if (last - first >= kTicksMax && (step - steps.begin()) % 3 != 0) continue;
    const auto [value, unit] = with_unit(*step);
    axis.ticks.emplace_back(*step, text("{:g} {}", value, unit));
  }
  return axis;
}

/// 1 / (1 - part) by its logarithm: each further nine gets the same room.
html::Axis percentile_axis(double most) {
  html::Axis axis;
  axis.logarithmic = true;
  axis.from = 1;
  axis.to = std::max(most, 10.0);
  axis.ticks = {{1, "0 %"}, {2, "50 %"}, {10, "90 %"}};
  std::string nines = "99";
  double value = 100;
  while (value <= axis.to) {
    axis.ticks.emplace_back(value, nines + " %");
    nines += nines.size() == 2 ? ".9" : "9";
    value *= 10;
  }
  return axis;
}

std::string latency_chart(const std::vector<Measured>& measured) {
  std::vector<html::Curve> curves;
  double least = 1e18;
  double most = 0;
  double furthest = 1;
  for (const Measured& part : measured) {
    html::Curve curve{part.name, {}};
    for (const Histogram::Point& point : part.result.latency.curve()) {
      // The largest value stands where one value in all lies above the rest.
      const double left =
          point.part < 1 ? 1 - point.part : 1 / static_cast<double>(part.result.latency.count());
      const auto value = static_cast<double>(std::max<std::int64_t>(point.value, 1));
      curve.points.emplace_back(1 / left, value);
      least = std::min(least, value);
      most = std::max(most, value);
      furthest = std::max(furthest, 1 / left);
    }
    curves.push_back(std::move(curve));
  }
  if (most == 0) return "<p>No operation completed within the measured time.</p>";
  return html::line_chart("Latency by percentile", percentile_axis(furthest),
                          latency_axis(least, most), curves);
}

std::string throughput_chart(const std::vector<Measured>& measured) {
  std::vector<html::Curve> curves;
  double most = 0;
  double seconds = 0;
  for (const Measured& part : measured) {
    html::Curve curve{part.name, {}};
    for (std::size_t i = 0; i < part.result.slices.size(); ++i) {
      const double begin = static_cast<double>(i) * LoadResult::kSliceMs / 1000;
      const double end = std::min(begin + LoadResult::kSliceMs / 1000.0,
                                  static_cast<double>(part.result.run_ms) / 1000);
      const double rate = static_cast<double>(part.result.slices[i]) / (end - begin);
      curve.points.emplace_back((begin + end) / 2, rate);
      most = std::max(most, rate);
      seconds = std::max(seconds, end);
    }
    curves.push_back(std::move(curve));
  }
  return html::line_chart("Operations per second over time", html::even_axis(seconds, " s", false),
                          html::even_axis(most, "", true), curves);
}

std::string steps_chart(const std::vector<Step>& steps) {
  std::vector<html::Bar> bars;
  bars.reserve(steps.size());
  for (const Step& step : steps) {
    bars.push_back({step.name, micros(step.p50_ns),
                    duration_text(step.p50_ns) + ", 99 %: " + duration_text(step.p99_ns)});
  }
  return html::bar_chart("Median time of each step", bars);
}

Status write_text(const std::string& content, const std::string& path) {
  return path.empty() ? Status() : html::write_page(content, path);
}

}  // namespace

std::string times_text(const LoadTimes& times) {
  return text("{:g} s after {:g} s of warm-up", static_cast<double>(times.run_ms) / 1000,
              static_cast<double>(times.warm_up_ms) / 1000);
}

std::vector<Step> steps_of(const StoreMetrics& metrics) {
  std::vector<Step> steps;
  for (const auto& [name, histogram] :
       {std::pair("validate", &metrics.validate), std::pair("queue", &metrics.queue),
        std::pair("write", &metrics.write), std::pair("index", &metrics.index),
        std::pair("sync", &metrics.sync), std::pair("wake-up", &metrics.wake_up)}) {
    if (histogram->count() == 0) continue;
    steps.push_back(
        {name, histogram->quantile_ns(0.5), histogram->quantile_ns(0.99), histogram->count()});
  }
  return steps;
}

Json latency_json(const Histogram& latency) {
  Json out = Json::object({{"min", micros(latency.min())}});
  for (const auto& [name, part] :
       {std::pair("p50", 0.5), std::pair("p90", 0.9), std::pair("p99", 0.99),
        std::pair("p99_9", 0.999), std::pair("p99_99", 0.9999), std::pair("max", 1.0)}) {
    out.set(name, micros(latency.quantile(part)));
  }
  out.set("mean", latency.mean() / 1000);
  return out;
}

Json steps_json(const std::vector<Step>& steps) {
  Json out = Json::object();
  for (const Step& step : steps) {
    out.set(step.name, Json::object({{"p50_us", micros(step.p50_ns)},
                                     {"p99_us", micros(step.p99_ns)},
                                     {"samples", step.samples}}));
  }
  return out;
}

void print_report(const Report& report) {
  for (const auto& [name, value] : report.options)
    print_line("{:<14} {}", name, value);
  print_line("");
  print_line("{:<14} {:>10} {:>10} {:>10} {:>10} {:>10} {:>10} {:>10}", "", "per second", "50 %",
             "90 %", "99 %", "99.9 %", "99.99 %", "max");
  for (const Measured& part : report.measured) {
    const Histogram& latency = part.result.latency;
    std::string line = text("{:<14} {:>10.0f}", part.name, part.result.per_second());
    // Padded by hand: a µ is two bytes and one column.
    for (const double quantile : {0.5, 0.9, 0.99, 0.999, 0.9999, 1.0}) {
      const std::string cell = duration_text(latency.quantile(quantile));
      const std::size_t columns = cell.size() - (cell.find("µ") == std::string::npos ? 0 : 1);
      line += std::string(11 - std::min<std::size_t>(columns, 10), ' ') + cell;
    }
    print_line("{}", line);
    if (part.result.unbegun > 0) {
      print_line("{} scheduled operations had not started when the run ended", part.result.unbegun);
    }
  }
  if (!report.steps.empty()) print_line("\n{:<14} {:>10} {:>10}", "step, µs", "50 %", "99 %");
  for (const Step& step : report.steps)
    print_line("{:<14} {:>10.1f} {:>10.1f}", step.name, micros(step.p50_ns), micros(step.p99_ns));
}

std::string to_html(const Report& report) {
  std::string out = "<dl>";
  const auto fact = [&](std::string_view name, std::string_view value) {
    out += html::element("dt", html::escaped(name)) + html::element("dd", html::escaped(value));
  };
  for (const auto& [name, value] : report.options)
    fact(name, value);
  for (const Measured& part : report.measured) {
    fact(part.name, text("{:.0f} per second; p50 {}, p99 {}", part.result.per_second(),
                         duration_text(part.result.latency.quantile(0.5)),
                         duration_text(part.result.latency.quantile(0.99))));
  }
  out += "</dl>" + html::element("h2", "Latency by percentile") + latency_chart(report.measured) +
         html::element("h2", "Operations per second over time") + throughput_chart(report.measured);
  if (!report.steps.empty()) {
    out += html::element("h2", "Median time of each step") + steps_chart(report.steps);
  }
  return html::page(report.title, out);
}

Status write_files(const Report& report, const ReportFiles& files) {
  ONCELOG_TRY(write_text(to_hdr_text(report.measured.front().result.latency), files.hdr));
  return write_text(to_html(report), files.html);
}

}  // namespace oncelog::tools::bench
