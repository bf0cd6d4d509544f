// From counts to a report.
#include "tools/torture/commands/torture_html.h"

#include <algorithm>
#include <deque>
#include <fstream>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/sim/run.h"
#include "tools/version.h"

namespace oncelog::tools {
namespace {

using torture::HtmlReport;
using torture::Tally;

constexpr std::size_t kTracesMax = 3;
constexpr std::size_t kTraceLinesMax = 2000;

std::string percent_text(std::uint64_t part, std::uint64_t whole) {
  return text("{:.1f} %",
              whole == 0 ? 0 : 100.0 * static_cast<double>(part) / static_cast<double>(whole));
}

/// The last lines of a trace.
class TraceEnd {
 public:
  void add(std::string line) {
    lines_.push_back(std::move(line));
    if (lines_.size() > kTraceLinesMax) lines_.pop_front();
  }
  std::string joined() const {
    std::string out;
    for (const std::string& line : lines_)
      out += line + '\n';
    return out;
  }

 private:
  std::deque<std::string> lines_;
};

std::string trace_of(std::uint64_t seed) {
  TraceEnd end;
  torture::RunOptions run;
  run.seed = seed;
  run.trace = [&end](const std::string& line) { end.add(line); };
  run_seed(run);
  return end.joined();
}

std::string trace_in(const std::string& path) {
  TraceEnd end;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);)
    end.add(line);
  return end.joined();
}

std::string title_of(const torture::Failure& failure, std::string_view count) {
  return text("seed {}, {} {}, {}: log {}: {} ({})", failure.seed, count, failure.state,
              to_string(failure.violation.invariant), failure.violation.log, failure.violation.what,
              failure.how);
}

std::vector<HtmlReport::FailureRow> failures_of(const Tally& tally) {
  std::vector<HtmlReport::FailureRow> out;
  std::set<std::uint64_t> traced;
  for (const torture::Failure& failure : tally.failures) {
    HtmlReport::FailureRow problem;
    problem.title = title_of(failure, "state");
    if (traced.size() < kTracesMax && traced.insert(failure.seed).second) {
      problem.trace = trace_of(failure.seed);
    }
    out.push_back(std::move(problem));
  }
  return out;
}

}  // namespace

HtmlReport sim_html(const torture::SeedsResult& result,
                    std::vector<std::pair<double, double>> curve) {
  const Tally& tally = result.tally;
  HtmlReport report;
  report.title = "oncelog torture sim";
  report.passed = tally.violations == 0;
  report.facts = {
      {"version", std::string(kVersion)},
      {"seeds", text("{} to {} in {:.1f} s", result.first, result.last, result.seconds)},
      {"crash states", text("{}, {} recoveries", tally.states, tally.recoveries)},
      {"per minute",
       text("{:.0f}",
            result.seconds <= 0 ? 0.0 : static_cast<double>(tally.states) * 60 / result.seconds)},
      {"acknowledged records checked", text("{}", tally.acknowledged_checked)},
      {"violations", text("{}", tally.violations)},
      {"with an open transaction", percent_text(tally.open_txn, tally.states)},
      {"with three segments or more", percent_text(tally.three_segments, tally.states)},
      {"crashed during recovery", percent_text(tally.crashed_in_recovery, tally.states)},
      {"process kill instead of power loss", percent_text(tally.after_kill, tally.states)},
      {"operations before the crash", text("{} (median)", tally.operations_median())},
      {"trace hash", text("{:016x}", result.trace_hash)}};
  curve.emplace_back(result.seconds, static_cast<double>(tally.states));
  report.states = {{"sim", std::move(curve)}};
  for (std::size_t kind = 0; kind < torture::kFaultKinds; ++kind) {
    const double share = tally.states == 0 ? 0
                                           : 100.0 * static_cast<double>(tally.faults[kind]) /
                                                 static_cast<double>(tally.states);
    report.faults.push_back({std::string(to_string(static_cast<torture::FaultKind>(kind))), share});
  }
  report.tables.push_back(guarantees_table(tally.checks));
  report.failures = failures_of(tally);
  return report;
}

HtmlReport kill_html(const torture::KillResult& result,
                     std::vector<std::pair<double, double>> curve, const std::string& directory) {
  const torture::KillTally& tally = result.tally;
  HtmlReport report;
  report.title = "oncelog torture kill";
  report.passed = tally.violations == 0;
  report.facts = {
      {"version", std::string(kVersion)},
      {"kills", text("{} in {:.1f} s, {} per minute", tally.kills, result.seconds,
                     per_minute(tally.kills, result.seconds))},
      {"crash states", text("{}, in {} directories", tally.states, tally.directories)},
      {"recoveries", text("{}", tally.recoveries)},
      {"acknowledged records checked", text("{}", tally.acknowledged_checked)},
      {"violations", text("{}", tally.violations)},
      {"with an open transaction", percent_text(tally.open_txn, tally.states)},
      {"with three segments or more", percent_text(tally.three_segments, tally.states)},
      {"driven by the store's own thread", percent_text(tally.own_thread, tally.states)},
      {"with the shared journal", percent_text(tally.shared_journal, tally.states)},
      {"closed cleanly in between", text("{}", tally.clean_closes)},
      {"coordinators killed", text("{} times in {} directories, in {} transactions",
                                   tally.txn_kills, tally.txn_directories, tally.transactions)}};
  curve.emplace_back(result.seconds, static_cast<double>(tally.states));
  report.states = {{"kill", std::move(curve)}};
  report.faults = {{"killed in recovery", percent(tally.in_recovery, tally.kills)},
                   {"killed in load", percent(tally.in_load, tally.kills)},
                   {"killed in close", percent(tally.in_close, tally.kills)}};
  report.tables.push_back(guarantees_table(tally.checks));
  for (const torture::Failure& failure : result.failures) {
    HtmlReport::FailureRow problem;
    problem.title = title_of(failure, "process");
    if (report.failures.size() < kTracesMax)
      problem.trace = trace_in(text("{}/seed-{}/trace", directory, failure.seed));
    report.failures.push_back(std::move(problem));
  }
  return report;
}

}  // namespace oncelog::tools
