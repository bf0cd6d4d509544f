// Restarts oncelog and RocksDB, and reports one table.
#include "tools/bench/compare_restart.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/host/disk_model.h"
#include "tools/bench/measure/rounds.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/round_figures.h"
#include "tools/bench/targets/restart_run.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

Result<RunFigures> restart_engine(const std::string& name, const RestartWork& work) {
  const SlowDiskOptions device{.limits = kCloudVolumeLimits, .volatile_cache = false};
  if (name == kRocksDb.name) {
    ONCELOG_TRY_ASSIGN(const double ms, measure_rocksdb_restart_ms(device, work));
    return RunFigures{.restart_ms = ms};
  }
  ONCELOG_TRY_ASSIGN(const Outcome seconds, measure_restart_round(device, work));
  return RunFigures{.restart_ms = seconds.ours * 1000};
}

}  // namespace

Result<LoadOutput> compare_restart(const RestartComparison& comparison) {
  RestartWork work{.step = RestartStep::kStartAfterPowerLoss,
                   .logs = comparison.logs,
                   .fill_ms = comparison.fill_ms};
  // The disk is in memory, so a short run gets a smaller one.
  work.disk_mib = std::min(work.disk_mib, 320 + work.logs / 2 + work.fill_ms / 4);
  std::vector<std::string> names{"oncelog"};
  std::vector<std::string> missing;
  if (const Status present = check_peer(kRocksDb); present.ok()) {
    names.emplace_back(kRocksDb.name);
  } else {
    missing.push_back(present.error().message);
  }
  const auto run = [&](std::size_t index, std::size_t round) {
    const Progress progress(round_label(names[index], round, comparison.rounds));
    return restart_engine(names[index], work);
  };
  ONCELOG_TRY_ASSIGN(const auto runs,
                     run_interleaved<RunFigures>(names.size(), comparison.rounds, run));

  Report report;
  report.environment = Environment::of_machine();
  report.environment.facts.emplace_back("device", "simulated, " + to_string(kCloudVolumeLimits));
  report.options = {
      {"workload", text("restart of {} logs after {} ms of {} appends per second and a power loss",
                        work.logs, work.fill_ms, work.rate)},
      {"figures", rounds_caption(comparison.rounds)}};
  Table& table = report.tables.emplace_back();
  table.push_back({"", "ms until every log has taken an append"});
  Contest& contest = report.contests.emplace_back(Contest{"", "restart time", true});
  Json::Array engines;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const RoundFigures figures(runs[i]);
    table.push_back({names[i], figures.cell(&RunFigures::restart_ms, 0)});
    Side& side = contest.sides.emplace_back(Side{names[i]});
    for (const RunFigures& one : runs[i])
      side.rounds.push_back(one.restart_ms * 1000);
    figures.add_to(engines.emplace_back(Json::object({{"name", names[i]}})), "restart_ms",
                   &RunFigures::restart_ms);
  }
  LoadOutput output{std::move(report), Json::object({{"command", "compare"},
                                                     {"workload", "restart"},
                                                     {"logs", work.logs},
                                                     {"rate", work.rate},
                                                     {"run_ms", work.fill_ms},
                                                     {"rounds", comparison.rounds},
                                                     {"engines", std::move(engines)}})};
  output.add_missing(missing);
  return output;
}

}  // namespace oncelog::tools::bench
