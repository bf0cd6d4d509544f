// Converts reports to and from JSON.
#include "tools/bench/report/saved_report.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <type_traits>
#include <utility>

#include "tools/bench/report/tail_text.h"
#include "tools/bench/report/workload.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kReportFormat = 1;
/// Keeps sums and axis limits of loaded figures finite.
constexpr double kFigureMax = 1e15;

constexpr std::array kCountMembers{
    std::pair("rate", &Series::rate), std::pair("samples", &Series::samples),
    std::pair("unbegun", &Series::unbegun), std::pair("rounds", &Series::rounds),
    std::pair("overloaded_rounds", &Series::overloaded_rounds)};
constexpr std::array kCurveMembers{std::pair("round_max_us", &Series::round_max),
                                   std::pair("round_per_second", &Series::round_per_second),
                                   std::pair("by_percentile_us", &Series::by_percentile),
                                   std::pair("p50_over_time_us", &Series::p50_over_time),
                                   std::pair("p99_over_time_us", &Series::p99_over_time),
                                   std::pair("max_over_time_us", &Series::max_over_time),
                                   std::pair("rate_over_time", &Series::rate_over_time)};

std::string round_key(const Percentile& percentile) {
  return text("round_{}_us", percentile.key);
}

Json points_json(const Points& points) {
  Json out = Json::array();
  for (const auto& [x, y] : points)
    out.push(Json::array({x, y}));
  return out;
}

Json tail_json(const Tail& tail) {
  Json causes = Json::array();
  for (const TailCause& cause : tail.causes) {
    causes.push(Json::object({{"cause", cause.name},
                              {"operations", cause.operations},
                              {"stalls", cause.stalls},
                              {"total_us", cause.total_us},
                              {"max_us", cause.max_us},
                              {"over_time_us", points_json(cause.marks)}}));
  }
  Json limits = Json::array();
  for (const ReachedLimit& limit : tail.limits)
    limits.push(
        Json::object({{"cause", limit.cause}, {"limit", limit.value}, {"share", limit.share}}));
  return Json::object({{"slow_from_us", tail.slow_from_us},
                       {"cpu_wait_share", tail.cpu_wait_share},
                       {"causes", std::move(causes)},
                       {"unobserved", Json::array_of(tail.unobserved)},
                       {"limits_reached", std::move(limits)}});
}

Json series_json(const Series& series) {
  Json out = Json::object({{"name", series.name},
                           {"per_second", series.per_second},
                           {"saturated", series.saturated()}});
  for (const auto& [key, member] : kCountMembers)
    out.set(key, series.*member);
  Json latency = Json::object();
  for (std::size_t i = 0; i < kPercentiles.size(); ++i) {
    if (series.percentiles[i] >= 0) latency.set(kPercentiles[i].key, series.percentiles[i]);
  }
  if (series.max >= 0) latency.set("max", series.max);
  out.set("latency_us", std::move(latency));
  for (std::size_t i = 0; i < kPercentiles.size(); ++i)
    out.set(round_key(kPercentiles[i]), points_json(series.round_percentiles[i]));
  for (const auto& [key, member] : kCurveMembers)
    out.set(key, points_json(series.*member));
  if (series.tail) out.set("tail", tail_json(*series.tail));
  return out;
}

Error invalid_member(std::string_view path, std::string_view expected) {
  return make_error(ErrorCode::kInvalidArgument, text("{}: expected {}", path, expected));
}

Result<double> parse_figure(const Json& value, std::string_view path) {
  const double number = value.visit([](const auto& held) -> double {
    using Held = std::decay_t<decltype(held)>;
    if constexpr (std::is_same_v<Held, double> || std::is_same_v<Held, std::int64_t>) {
      return static_cast<double>(held);
    }
    return -1;
  });
  if (number >= 0 && number <= kFigureMax) return number;
  return invalid_member(path, text("a number from 0 to {:g}", kFigureMax));
}

Result<double> parse_latency(const Json& latencies, const char* key, std::string_view path) {
  if (latencies.find(key) == nullptr) return kOmitted;
  return parse_figure(latencies[key], text("{}.latency_us.{}", path, key));
}

Result<Points> parse_points(const Json& series, std::string_view key, std::string_view parent) {
  // Releases before 0.1.7 saved only the p50 and the p99 of each round.
  if (key.starts_with("round_") && series.find(key) == nullptr) return Points();
  const Json& value = series[key];
  const std::string path = text("{}.{}", parent, key);
  if (!value.is_array()) return invalid_member(path, "an array");
  Points points;
  for (const Json& point : value.items()) {
    const std::string item = text("{}[{}]", path, points.size());
    if (point.items().size() != 2) return invalid_member(item, "a pair of numbers");
    ONCELOG_TRY_ASSIGN(const double x, parse_figure(point.items()[0], item));
    ONCELOG_TRY_ASSIGN(const double y, parse_figure(point.items()[1], item));
    points.emplace_back(x, y);
  }
  return points;
}

Result<TailCause> parse_cause(const Json& value, const std::string& path) {
  TailCause cause{std::string(value["cause"].as_string())};
  if (cause.name.empty()) return invalid_member(path + ".cause", "a string");
  for (const auto& [key, member] :
       {std::pair("operations", &TailCause::operations), std::pair("stalls", &TailCause::stalls)}) {
    ONCELOG_TRY_ASSIGN(const double count, parse_figure(value[key], text("{}.{}", path, key)));
    cause.*member = std::llround(count);
  }
  ONCELOG_TRY_ASSIGN(cause.total_us, parse_figure(value["total_us"], path + ".total_us"));
  ONCELOG_TRY_ASSIGN(cause.max_us, parse_figure(value["max_us"], path + ".max_us"));
  ONCELOG_TRY_ASSIGN(cause.marks, parse_points(value, "over_time_us", path));
  return cause;
}

Result<Tail> parse_tail(const Json& value, const std::string& path) {
  Tail tail;
  ONCELOG_TRY_ASSIGN(tail.slow_from_us,
                     parse_figure(value["slow_from_us"], path + ".slow_from_us"));
  ONCELOG_TRY_ASSIGN(tail.cpu_wait_share,
                     parse_figure(value["cpu_wait_share"], path + ".cpu_wait_share"));
  if (!value["causes"].is_array()) return invalid_member(path + ".causes", "an array");
  for (const Json& item : value["causes"].items()) {
    ONCELOG_TRY_ASSIGN(TailCause cause,
                       parse_cause(item, text("{}.causes[{}]", path, tail.causes.size())));
    tail.causes.push_back(std::move(cause));
  }
  for (const Json& item : value["unobserved"].items())
    tail.unobserved.emplace_back(item.as_string());
  for (const Json& item : value["limits_reached"].items()) {  // absent before 0.1.9
    ONCELOG_TRY_ASSIGN(
        const double share,
        parse_figure(item["share"], text("{}.limits_reached[{}].share", path, tail.limits.size())));
    tail.limits.push_back(
        {std::string(item["cause"].as_string()), std::string(item["limit"].as_string()), share});
  }
  return tail;
}

Result<Series> parse_series(const Json& value, const std::string& path) {
  Series series;
  series.name = value["name"].as_string();
  if (series.name.empty()) return invalid_member(path + ".name", "a string");
  ONCELOG_TRY_ASSIGN(series.per_second, parse_figure(value["per_second"], path + ".per_second"));
  for (const auto& [key, member] : kCountMembers) {
    ONCELOG_TRY_ASSIGN(const double count, parse_figure(value[key], text("{}.{}", path, key)));
    series.*member = std::llround(count);
  }
  if (series.rounds < 1) return invalid_member(path + ".rounds", "at least 1");
  const Json& latencies = value["latency_us"];
  if (!latencies.is_object()) return invalid_member(path + ".latency_us", "an object");
  for (std::size_t i = 0; i < kPercentiles.size(); ++i) {
    ONCELOG_TRY_ASSIGN(series.percentiles[i], parse_latency(latencies, kPercentiles[i].key, path));
    ONCELOG_TRY_ASSIGN(series.round_percentiles[i],
                       parse_points(value, round_key(kPercentiles[i]), path));
  }
  ONCELOG_TRY_ASSIGN(series.max, parse_latency(latencies, "max", path));
  for (const auto& [key, member] : kCurveMembers) {
    ONCELOG_TRY_ASSIGN(series.*member, parse_points(value, key, path));
  }
  if (const Json* const tail = value.find("tail")) {
    ONCELOG_TRY_ASSIGN(series.tail, parse_tail(*tail, path + ".tail"));
  }
  return series;
}

Result<Facts> parse_facts(const Json& saved, const char* key) {
  if (!saved[key].is_object()) return invalid_member(key, "an object");
  Facts facts;
  for (const auto& [name, value] : saved[key].members()) {
    if (!value.is_string()) return invalid_member(text("{}.{}", key, name), "a string");
    facts.emplace_back(name, value.as_string());
  }
  return facts;
}

/// Lists the facts that all runs share, then the others under the label of their run.
Facts combined_facts(const std::vector<LabelledReport>& runs, const std::vector<Facts>& of_runs) {
  Facts shared;
  Facts own;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    for (const Facts::value_type& fact : of_runs[i]) {
      const auto has_it = [&](const Facts& facts) { return std::ranges::count(facts, fact) > 0; };
      if (!std::ranges::all_of(of_runs, has_it)) {
        own.emplace_back(text("{}: {}", runs[i].label, fact.first), fact.second);
      } else if (i == 0) {
        shared.push_back(fact);
      }
    }
  }
  shared.insert(shared.end(), own.begin(), own.end());
  return shared;
}

}  // namespace

Json with_report(Json summary, const Report& report) {
  if (!report.series.empty()) summary.set("report_format", kReportFormat);
  summary.set("title", report.title);
  summary.set("options", facts_json(report.options));
  summary.set("environment", facts_json(report.environment.facts));
  summary.set("warnings", Json::array_of(warnings_of(report)));
  if (const std::vector<std::string> verdicts = verdicts_of(report); !verdicts.empty())
    summary.set("verdicts", Json::array_of(verdicts));
  if (!report.error.empty()) summary.set("error", report.error);
  if (report.series.empty()) return summary;
  summary.set("environment_warnings", Json::array_of(report.environment.warnings));
  Json all = Json::array();
  for (const Series& series : report.series)
    all.push(series_json(series));
  summary.set("series", std::move(all));
  if (const TailVerdict verdict = tail_verdict(report.series); !verdict.finding.empty()) {
    summary.set("tail_finding", verdict.finding);
    summary.set("tail_next_step", verdict.next_step);
  }
  if (!report.compares_series) summary.set("unrelated_series", true);
  return summary;
}

Result<Report> parse_report(std::string_view saved) {
  ONCELOG_TRY_ASSIGN(const Json json, parse_json(saved));
  if (json["report_format"].as_integer() != kReportFormat) {
    return invalid_member("report_format",
                          text("{}, as written by a benchmark's --save", kReportFormat));
  }
  Report report;
  report.title = json["title"].as_string();
  report.workload = workload_of(json);
  report.error = json["error"].as_string();
  report.compares_series = json.find("unrelated_series") == nullptr;
  ONCELOG_TRY_ASSIGN(report.options, parse_facts(json, "options"));
  ONCELOG_TRY_ASSIGN(report.environment.facts, parse_facts(json, "environment"));
  const Json& warnings = json["environment_warnings"];
  if (!warnings.is_array() || !std::ranges::all_of(warnings.items(), &Json::is_string))
    return invalid_member("environment_warnings", "an array of strings");
  for (const Json& warning : warnings.items())
    report.environment.warnings.emplace_back(warning.as_string());
  for (const Json& item : json["series"].items()) {
    ONCELOG_TRY_ASSIGN(Series series, parse_series(item, text("series[{}]", report.series.size())));
    report.series.push_back(std::move(series));
  }
  if (report.series.empty()) return invalid_member("series", "an array that is not empty");
  return report;
}

Result<Report> overlay(const std::vector<LabelledReport>& runs) {
  Report all;
  all.title = "oncelog bench report";
  std::vector<Facts> options;
  std::vector<Facts> environments;
  std::set<std::pair<std::string, std::int64_t>> seen;
  for (const auto& [label, report] : runs) {
    all.compares_series = all.compares_series && report.compares_series;
    const bool has_one_name = group_by_name(report.series).size() == 1;
    for (Series series : report.series) {
      series.name = has_one_name ? label : text("{}: {}", label, series.name);
      if (!seen.emplace(series.name, series.rate).second) {
        return make_error(
            ErrorCode::kInvalidArgument,
            text("two runs are named {} and have the same rate; use --label", series.name));
      }
      all.series.push_back(std::move(series));
    }
    for (const std::string& warning : report.environment.warnings)
      all.environment.warnings.push_back(text("{}: {}", label, warning));
    const std::string differences =
        workload_differences(report.workload, runs.front().report.workload);
    if (!differences.empty()) {
      all.environment.warnings.push_back(text("the workload of {} differs from that of {}: {}",
                                              label, runs.front().label, differences));
    }
    if (!report.error.empty())
      all.error += text("{}{}: {}", all.error.empty() ? "" : "; ", label, report.error);
    Facts& own = options.emplace_back(report.options);
    own.emplace(own.begin(), "command", report.title);
    environments.push_back(report.environment.facts);
  }
  all.options = combined_facts(runs, options);
  all.environment.facts = combined_facts(runs, environments);
  return all;
}

}  // namespace oncelog::tools::bench
