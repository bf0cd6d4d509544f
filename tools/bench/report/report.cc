// The tables, warnings and text form of a report.
#include "tools/bench/report/report.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "tools/bench/report/tail_text.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

double micros(std::int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1000;
}

std::string range_text(const Points& rounds) {
  if (rounds.size() < 2) return "-";
  const Spread spread = spread_of(rounds);
  return text("{} to {}", duration_text(spread.lowest), duration_text(spread.highest));
}

std::string latency_cell(const Series& series, double microseconds) {
  return text("{}{}", series.is_lower_bound() && microseconds >= 0 ? "≥ " : "",
              duration_text(microseconds));
}

/// Under overload, latency depends on the length of the run, so a ratio would mean nothing.
std::string ratio_text(const Series& series, const Series& reference, std::size_t percentile) {
  const double dividend = median_of(series.round_percentiles[percentile]);
  const double divisor = median_of(reference.round_percentiles[percentile]);
  const auto is_overloaded = [](const Series& one) {
    return one.saturated() || one.is_lower_bound();
  };
  if (dividend < 0 || divisor <= 0 || is_overloaded(series) || is_overloaded(reference)) return "-";
  return text("{:.2f}", dividend / divisor);
}

std::string schedule_warning(const Series& series) {
  std::string out = text("{} at {} per second:", series.name, series.rate);
  if (series.overloaded_rounds > 0) {
    const std::string rounds =
        series.rounds > 1 ? text(" in {} of {} rounds", series.overloaded_rounds, series.rounds)
                          : "";
    out += text(
        " overloaded{}, with {:.0f} per second completed. Latency under overload grows with the "
        "length of the run.",
        rounds, series.per_second);
  }
  if (series.unbegun > 0) {
    out += text(
        " {} scheduled operations had not started when the run ended; they count with the time "
        "that they had waited, which is a lower bound.",
        series.unbegun);
  }
  return out;
}

/// Counts UTF-8 characters, since a µ has two bytes.
std::size_t display_width(std::string_view cell) {
  return static_cast<std::size_t>(std::ranges::count_if(
      cell, [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0U) != 0x80U; }));
}

}  // namespace

std::string times_text(const LoadTimes& times) {
  return text("{:g} s after {:g} s of warm-up", static_cast<double>(times.run_ms) / 1000,
              static_cast<double>(times.warm_up_ms) / 1000);
}

std::string duration_text(double microseconds) {
  if (microseconds < 0) return "-";
  for (const auto& [unit, size] :
       {std::pair("s", 1e6), std::pair("ms", 1e3), std::pair("µs", 1.0)}) {
    const double value = microseconds / size;
    if (value >= 1) return text("{:.{}f} {}", value, value >= 100 ? 0 : value >= 10 ? 1 : 2, unit);
  }
  return text("{:.0f} ns", microseconds * 1000);
}

std::string offered_text(const Series& series) {
  return series.rate > 0 ? text("{}", series.rate) : "closed loop";
}

double Step::p50_us() const {
  return samples < kPercentiles[kP50].samples_min ? kOmitted : micros(p50_ns);
}

double Step::p99_us() const {
  return samples < kPercentiles[kP99].samples_min ? kOmitted : micros(p99_ns);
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

std::vector<Contest> contests_of(const Report& report) {
  std::vector<Contest> all =
      report.compares_series ? contests_of(report.series) : std::vector<Contest>();
  all.insert(all.end(), report.contests.begin(), report.contests.end());
  return all;
}

std::vector<std::string> verdicts_of(const Report& report) {
  std::vector<std::string> verdicts;
  for (const Contest& contest : contests_of(report)) {
    if (std::string verdict = verdict_of(contest); !verdict.empty())
      verdicts.push_back(std::move(verdict));
  }
  return verdicts;
}

Table results_table(const std::vector<Series>& all) {
  if (all.empty()) return {};
  Table table{{"", "offered/s", "completed/s", "samples"}};
  for (const Percentile& percentile : kPercentiles)
    table.front().emplace_back(percentile.label);
  table.front().emplace_back("max");
  for (const std::vector<const Series*>& group : group_by_rate(all)) {
    for (const Series* const series : group) {
      std::vector<std::string> row{series->name + (series->saturated() ? " (overloaded)" : ""),
                                   offered_text(*series), text("{:.0f}", series->per_second),
                                   text("{}", series->samples)};
      for (const double latency : series->percentiles)
        row.push_back(latency_cell(*series, latency));
      row.push_back(latency_cell(*series, series->max));
      table.push_back(std::move(row));
    }
  }
  return table;
}

Table spread_table(const std::vector<Series>& all) {
  Table table{{"spread over rounds", "offered/s", "completed/s"}};
  for (const Percentile& percentile : kPercentiles)
    table.front().emplace_back(percentile.label);
  table.front().emplace_back("max");
  const auto add_row = [&](const Series& series, const char* label, double Spread::*end) {
    const double completed = spread_of(series.round_per_second).*end;
    std::vector<std::string> row{text("{}, {}", series.name, label), offered_text(series),
                                 completed < 0 ? "-" : text("{:.0f}", completed)};
    for (const Points& rounds : series.round_percentiles)
      row.push_back(latency_cell(series, spread_of(rounds).*end));
    row.push_back(latency_cell(series, spread_of(series.round_max).*end));
    table.push_back(std::move(row));
  };
  for (const std::vector<const Series*>& group : group_by_rate(all)) {
    for (const Series* const series : group) {
      if (series->rounds == 1) continue;
      add_row(*series, "lowest", &Spread::lowest);
      add_row(*series, "highest", &Spread::highest);
    }
  }
  return table.size() > 1 ? table : Table();
}

Table comparison_table(const std::vector<Series>& all) {
  Table table{{"median of rounds", "offered/s", "p50", "ratio", "p99", "ratio", "range of p50"}};
  for (const std::vector<const Series*>& group : group_by_rate(all)) {
    const Series& first = *group.front();
    if (group.size() == 1 && first.rounds == 1) continue;
    for (const Series* const series : group) {
      table.push_back(
          {series->name + (series->saturated() ? " (overloaded)" : ""), offered_text(*series),
           latency_cell(*series, median_of(series->round_percentiles[kP50])),
           ratio_text(*series, first, kP50),
           latency_cell(*series, median_of(series->round_percentiles[kP99])),
           ratio_text(*series, first, kP99), range_text(series->round_percentiles[kP50])});
    }
  }
  return table.size() > 1 ? table : Table();
}

std::vector<std::string> saturation_notes(const std::vector<Series>& all) {
  std::vector<std::string> notes;
  for (std::vector<const Series*>& group : group_by_name(all)) {
    std::erase_if(group, [](const Series* series) { return series->rate == 0; });
    if (group.size() < 2) continue;
    // Overload below a rate that was sustained is a stall, not saturation.
    std::size_t sustained = group.size();
    while (sustained > 0 && group[sustained - 1]->saturated())
      --sustained;
    const std::string& name = group.front()->name;
    if (sustained == group.size()) {
      const Series& last = *group.back();
      notes.push_back(
          last.overloaded_rounds == 0
              ? text("{}: not saturated at {} per second.", name, last.rate)
              : text("{}: overloaded in {} of {} rounds at {} per second, which may be its limit.",
                     name, last.overloaded_rounds, last.rounds, last.rate));
    } else if (sustained == 0) {
      notes.push_back(text("{}: already saturated at {} per second.", name, group.front()->rate));
    } else {
      notes.push_back(text("{}: saturates between {} and {} per second.", name,
                           group[sustained - 1]->rate, group[sustained]->rate));
    }
  }
  return notes;
}

std::string omission_note(const std::vector<Series>& all) {
  const auto has_dash = [](const Series& series) {
    return series.percentiles.back() < 0 || series.round_percentiles[kP99].empty();
  };
  if (std::ranges::none_of(all, has_dash)) return {};
  return "A dash marks a percentile with fewer than 10 samples above it, or a ratio under "
         "overload.";
}

std::vector<std::string> warnings_of(const Report& report) {
  std::vector<std::string> warnings = report.environment.warnings;
  if (!report.error.empty()) warnings.push_back(text("the run is incomplete: {}", report.error));
  for (const Series& series : report.series) {
    if (series.overloaded_rounds > 0 || series.is_lower_bound())
      warnings.push_back(schedule_warning(series));
    if (series.samples == 0)
      warnings.push_back(text("{}: no operation was measured; run for longer.", series.name));
  }
  return warnings;
}

void print_table(const Table& table) {
  if (table.empty()) return;
  std::vector<std::size_t> widths(table.front().size());
  for (const std::vector<std::string>& row : table) {
    for (std::size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], display_width(row[i]));
  }
  print_line("");
  for (const std::vector<std::string>& row : table) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string padding(widths[i] - display_width(row[i]), ' ');
      line += i == 0 ? text("{}{}", row[i], padding) : text("  {}{}", padding, row[i]);
    }
    print_line("{}", line);
  }
}

void print_report(const Report& report) {
  const std::vector<std::string> verdicts = verdicts_of(report);
  for (const std::string& verdict : verdicts)
    print_line("{}", verdict);
  if (!verdicts.empty()) print_line("");
  Facts facts = report.environment.facts;
  facts.insert(facts.end(), report.options.begin(), report.options.end());
  print_facts(facts);
  for (const Table& table : report.tables)
    print_table(table);
  print_table(results_table(report.series));
  print_table(spread_table(report.series));
  if (report.compares_series) print_table(comparison_table(report.series));
  Table steps{{"step", "samples", "p50", "p99"}};
  for (const Step& step : report.steps) {
    steps.push_back({step.name, text("{}", step.samples), duration_text(step.p50_us()),
                     duration_text(step.p99_us())});
  }
  if (!report.steps.empty()) print_table(steps);
  print_table(causes_table(report.series));
  print_table(report.limits);
  std::vector<std::string> notes = saturation_notes(report.series);
  if (std::string note = omission_note(report.series); !note.empty())
    notes.push_back(std::move(note));
  notes.insert(notes.end(), report.notes.begin(), report.notes.end());
  const std::vector<std::string> warnings = warnings_of(report);
  if (!notes.empty() || !warnings.empty()) print_line("");
  for (const std::string& note : notes)
    print_line("{}", note);
  print_warnings(warnings);
  if (const TailVerdict verdict = tail_verdict(report.series); !verdict.finding.empty())
    print_line("\n{}\nNext step: {}", verdict.finding, verdict.next_step);
}

Json latency_json(const Histogram& latency) {
  Json out = Json::object({{"min", micros(latency.min())}});
  for (const Percentile& percentile : kPercentiles)
    out.set(percentile.key, micros(latency.quantile(percentile.fraction)));
  out.set("max", micros(latency.max()));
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

}  // namespace oncelog::tools::bench
