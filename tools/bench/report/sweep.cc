// Runs the rounds of each rate, and combines the rates into one report.
#include "tools/bench/report/sweep.h"

#include <cstdint>
#include <cstdio>
#include <utility>

#include "tools/bench/measure/rounds.h"
#include "tools/common/interrupt.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// As one long run, without a timeline.
LoadResult total_of(const std::vector<LoadResult>& rounds) {
  LoadResult total;
  total.rate = rounds.front().rate;
  for (const LoadResult& round : rounds) {
    total.latency.merge(round.latency);
    total.slices.insert(total.slices.end(), round.slices.begin(), round.slices.end());
    total.run_ms += round.run_ms;
    total.unbegun += round.unbegun;
  }
  return total;
}

class SweepRun {
 public:
  SweepRun(const Sweep& sweep, const LoadArguments& arguments)
      : sweep_(sweep), arguments_(arguments) {}

  Status measure(std::int64_t rate) {
    LoadTimes times = arguments_.times;
    times.rate = rate;
    const auto run = [&](std::size_t target, std::size_t round) {
      const Progress progress(text("{}{}, round {} of {}", sweep_.targets[target],
                                   rate == 0 ? "" : text(" at {} per second", rate), round + 1,
                                   arguments_.rounds));
      return sweep_.run(target, times);
    };
    ONCELOG_TRY_ASSIGN(const auto results,
                       run_interleaved<LoadResult>(sweep_.targets.size(), arguments_.rounds, run));
    for (std::size_t target = 0; target < results.size(); ++target)
      series_.push_back(summarize(sweep_.targets[target], results[target]));
    const LoadResult total = total_of(results.front());
    RateOutput described = sweep_.describe(total);
    described.summary.set("rounds", arguments_.rounds);
    summaries_.push(described.summary);
    for (const auto& [name, value] : described.figures)
      figures_.emplace_back(is_sweep() ? text("{} at {}/s", name, rate) : name, value);
    last_ = {std::move(described.report), std::move(described.summary), total.latency};
    rates_.push_back(rate);
    return {};
  }

  std::optional<LoadOutput> output() const {
    if (rates_.empty()) return std::nullopt;
    LoadOutput all = last_;
    all.report.series = series_;
    Facts& options = all.report.options;
    options.emplace(options.begin(), "load", load_text(rates_, sweep_.operations));
    options.emplace_back("time",
                         text("{}; rounds: {}", times_text(arguments_.times), arguments_.rounds));
    options.insert(options.end(), figures_.begin(), figures_.end());
    if (!is_sweep()) return all;
    all.report.steps.clear();
    if (sweep_.lists_runs)
      all.summary = Json::object({{"command", last_.summary["command"]}, {"runs", summaries_}});
    return all;
  }

 private:
  bool is_sweep() const { return !arguments_.sweep.empty(); }

  const Sweep& sweep_;
  const LoadArguments& arguments_;
  // Of the finished rates.
  std::vector<std::int64_t> rates_;
  std::vector<Series> series_;
  Facts figures_;
  Json summaries_ = Json::array();
  LoadOutput last_;
};

}  // namespace

SweepResult run_sweep(const Sweep& sweep, const LoadArguments& arguments) {
  const Result<std::vector<std::int64_t>> rates = rates_of(arguments);
  if (!rates.ok()) return {{}, rates.error()};
  SweepRun run(sweep, arguments);
  for (const std::int64_t rate : *rates) {
    const Status measured = run.measure(rate);
    if (measured.ok()) continue;
    SweepResult result{run.output(), measured};
    if (result.output) {
      result.output->report.error =
          text("it ended at {} per second: {}", rate, to_string(measured.error()));
    }
    return result;
  }
  return {run.output()};
}

int report_sweep(const SweepResult& result, const LoadArguments& arguments) {
  const int code = result.output ? give_report(*result.output, arguments) : kExitFine;
  if (pending_interrupt() != 0) {
    std::fflush(stdout);
    exit_by_signal(pending_interrupt());
  }
  return result.status.ok() ? code : fail(result.status.error());
}

}  // namespace oncelog::tools::bench
