// Parses limits, and compares the figures of saved runs with them.
#include "tools/bench/report/limits.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <span>
#include <utility>

#include "tools/bench/workloads/bare_device.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

Error limit_error(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

/// A positive decimal number that is followed by exactly `unit`.
std::optional<double> number_before(std::string_view given, std::string_view unit) {
  if (!given.ends_with(unit)) return std::nullopt;
  const std::string digits(given.substr(0, given.size() - unit.size()));
  if (digits.find_first_not_of("0123456789.") != std::string::npos) return std::nullopt;
  char* end = nullptr;
  const double number = std::strtod(digits.c_str(), &end);
  return *end == '\0' && number > 0 && std::isfinite(number) ? std::optional(number) : std::nullopt;
}

std::string_view figure_name(std::size_t figure) {
  if (figure < kPercentiles.size()) return kPercentiles[figure].label;
  return figure == Limit::kMaxLatency ? "max" : "completed/s";
}

bool is_rate(const Limit& limit) {
  return limit.figure == Limit::kCompletedRate;
}

bool is_within(const Limit& limit, double value) {
  return is_rate(limit) ? value >= limit.bound : value <= limit.bound;
}

std::string figure_text(const Limit& limit, double value) {
  return is_rate(limit) ? text("{:.{}f}", value, value < 1 ? 2 : 1) : duration_text(value);
}

/// In the unit of the bound.
std::string bound_text(const Limit& limit, double value) {
  return limit.is_relative ? text("{:.3g}x", value) : figure_text(limit, value);
}

bool has_unbounded_latency(const Series& series) {
  return series.saturated() || series.is_lower_bound();
}

/// A series, and its name in messages.
struct CheckedSeries {
  const Series& series;
  std::string name;

  std::string description() const {
    return series.rate == 0 ? name : text("{} at {} per second", name, series.rate);
  }

  double overall(std::size_t figure) const {
    if (figure < kPercentiles.size()) return series.percentiles[figure];
    return figure == Limit::kMaxLatency ? series.max : series.per_second;
  }

  const Points& rounds(std::size_t figure) const {
    if (figure < kPercentiles.size()) return series.round_percentiles[figure];
    return figure == Limit::kMaxLatency ? series.round_max : series.round_per_second;
  }

  Result<double> value(std::size_t figure, bool uses_rounds) const {
    if (overall(figure) >= 0) return uses_rounds ? median_of(rounds(figure)) : overall(figure);
    return limit_error(text("{}: {} needs {} samples, and the run has {}; raise --seconds",
                            description(), figure_name(figure),
                            figure < kPercentiles.size() ? kPercentiles[figure].samples_min : 1,
                            series.samples));
  }
};

CheckedSeries checked_series(const LabelledReport& run, const Series& series) {
  const bool has_one_name = group_by_name(run.report.series).size() == 1;
  return {series, has_one_name ? run.label : text("{}: {}", run.label, series.name)};
}

/// The series of `other` with the same rate and target. The only targets of one command match
/// whatever their names, so that two brokers can be compared.
Result<CheckedSeries> counterpart_of(const Series& series, const LabelledReport& owner,
                                     const LabelledReport& other) {
  const bool ignores_name = owner.report.title == other.report.title &&
                            group_by_name(owner.report.series).size() == 1 &&
                            group_by_name(other.report.series).size() == 1;
  for (const Series& candidate : other.report.series) {
    if (candidate.rate == series.rate && (ignores_name || candidate.name == series.name))
      return checked_series(other, candidate);
  }
  return limit_error(
      text("a relative limit needs the same targets and rates, but {} has {} and {} does not",
           owner.label, CheckedSeries{series, series.name}.description(), other.label));
}

/// Empty if the verdict is the same for every round, and every round of the reference.
std::string spread_warning(const Limit& limit, const CheckedSeries& checked,
                           const CheckedSeries* reference) {
  const Points& rounds = checked.rounds(limit.figure);
  const std::string subject = text("{} of {}", figure_name(limit.figure), checked.description());
  if (rounds.size() < 2 || (reference != nullptr && reference->rounds(limit.figure).size() < 2)) {
    return text("the spread of {} is unknown; measure with --rounds, and enough samples in each",
                subject);
  }
  Spread spread = spread_of(rounds);
  if (reference != nullptr) {
    const Spread base = spread_of(reference->rounds(limit.figure));
    spread = {spread.lowest / base.highest, spread.highest / base.lowest};
  }
  if (is_within(limit, spread.lowest) == is_within(limit, spread.highest)) return {};
  return text(
      "the spread of {} is too wide for the limit of {}: the rounds give {} to {}; raise "
      "--seconds, use an idle machine, or loosen the limit",
      subject, bound_text(limit, limit.bound), bound_text(limit, spread.lowest),
      bound_text(limit, spread.highest));
}

/// `reference` is null for an absolute limit.
Status check_limit(const Limit& limit, const CheckedSeries& checked, const CheckedSeries* reference,
                   LimitResults& results) {
  const std::size_t figure = limit.figure;
  // A median would hide a pause in one round from a limit on the maximum.
  const bool uses_rounds = figure != Limit::kMaxLatency && !checked.rounds(figure).empty() &&
                           (reference == nullptr || !reference->rounds(figure).empty());
  ONCELOG_TRY_ASSIGN(double value, checked.value(figure, uses_rounds));
  std::string measured = figure_text(limit, value);
  if (reference != nullptr) {
    ONCELOG_TRY_ASSIGN(const double base, reference->value(figure, uses_rounds));
    if (base <= 0 || (!is_rate(limit) && has_unbounded_latency(reference->series))) {
      return limit_error(text("{} cannot be the reference for {}, because it {}",
                              reference->description(), figure_name(figure),
                              base <= 0 ? "measured 0" : "was overloaded"));
    }
    value /= base;
    measured += text(", {} of {}", bound_text(limit, value), figure_text(limit, base));
  }
  const bool is_overloaded = !is_rate(limit) && has_unbounded_latency(checked.series);
  const bool holds = !is_overloaded && is_within(limit, value);
  if (!holds) ++results.failed;
  results.table.push_back(
      {checked.name, offered_text(checked.series), std::string(figure_name(figure)), measured,
       text("{} {}", is_rate(limit) ? "≥" : "≤", bound_text(limit, limit.bound)),
       holds ? "ok" : text("FAILED{}", is_overloaded ? " (overloaded)" : "")});
  std::string warning = is_overloaded ? "" : spread_warning(limit, checked, reference);
  if (!warning.empty()) results.warnings.push_back(std::move(warning));
  return {};
}

Status check_run(const Limit& limit, const LabelledReport& run, const LabelledReport& first,
                 LimitResults& results) {
  for (const Series& series : run.report.series) {
    if (series.name == kBareDeviceName) continue;
    if (!limit.is_relative) {
      ONCELOG_TRY(check_limit(limit, checked_series(run, series), nullptr, results));
      continue;
    }
    ONCELOG_TRY_ASSIGN(const CheckedSeries reference, counterpart_of(series, run, first));
    ONCELOG_TRY(check_limit(limit, checked_series(run, series), &reference, results));
  }
  if (!limit.is_relative) return {};
  for (const Series& series : first.report.series) {
    if (series.name != kBareDeviceName) ONCELOG_TRY(counterpart_of(series, first, run));
  }
  return {};
}

/// Whether the bound has the size of a factor, and is so far below every rate that it checks
/// nothing.
bool seems_to_be_factor(const Limit& limit, std::span<const LabelledReport> runs) {
  if (!is_rate(limit) || limit.is_relative || limit.bound > 2) return false;
  return std::ranges::all_of(runs, [&](const LabelledReport& run) {
    return std::ranges::all_of(run.report.series, [&](const Series& series) {
      return series.per_second > 2 * limit.bound;
    });
  });
}

}  // namespace

Result<Limit> parse_latency_limit(std::string_view given) {
  const std::string_view name = given.substr(0, given.find('='));
  const std::string_view amount = given.substr(std::min(name.size() + 1, given.size()));
  for (std::size_t figure = 0; figure <= Limit::kMaxLatency; ++figure) {
    if (name != figure_name(figure)) continue;
    if (const auto factor = number_before(amount, "x")) return Limit{figure, *factor, true};
    for (const auto& [unit, microseconds] :
         {std::pair("us", 1.0), std::pair("µs", 1.0), std::pair("ms", 1e3), std::pair("s", 1e6)}) {
      if (const auto time = number_before(amount, unit)) return Limit{figure, *time * microseconds};
    }
  }
  return limit_error(
      text("--max-latency {}: expected p50, p90, p99, p99.9, p99.99 or max, then '=' and a "
           "positive number with us, ms, s or x, such as p99=5ms or p50=1.3x",
           given));
}

Result<Limit> parse_rate_limit(std::string_view given) {
  const bool is_relative = given.ends_with('x');
  if (const auto bound = number_before(given, is_relative ? "x" : ""))
    return Limit{Limit::kCompletedRate, *bound, is_relative};
  return limit_error(
      text("--min-rate {}: expected a positive number or factor, such as 4900 or 0.95x", given));
}

Result<LimitResults> check_limits(const std::vector<Limit>& limits,
                                  const std::vector<LabelledReport>& runs) {
  const bool has_reference = std::ranges::any_of(limits, &Limit::is_relative);
  if (has_reference && runs.size() < 2)
    return limit_error(
        "a relative limit needs two files: the reference, and then the run to check");
  for (const LabelledReport& run : runs) {
    if (!run.report.error.empty())
      return limit_error(text("{} is incomplete: {}", run.label, run.report.error));
  }
  LimitResults results;
  results.table = {{"limits", "offered/s", "figure", "measured", "limit", "verdict"}};
  for (const LabelledReport& run : std::span(runs).subspan(has_reference ? 1 : 0)) {
    for (const Limit& limit : limits)
      ONCELOG_TRY(check_run(limit, run, runs.front(), results));
  }
  for (const Limit& limit : limits) {
    if (!seems_to_be_factor(limit, runs)) continue;
    results.warnings.push_back(
        text("--min-rate {0:g} means {0:g} operations per second; for a factor of the first file's "
             "rate, write {0:g}x",
             limit.bound));
  }
  return results;
}

}  // namespace oncelog::tools::bench
