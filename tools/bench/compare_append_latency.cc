// Runs one schedule on the bare device, oncelog, RocksDB and SQLite, and reports one table.
#include "tools/bench/compare_append_latency.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/rounds.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/round_figures.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/bare_device.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kComparedAppendsMax = 100'000'000;  // a peer keeps each one's latency
constexpr std::int64_t kComparedBytesInFlightMax = 32 << 20;

struct RateEngine {
  std::string name;
  std::function<Result<RunFigures>(const AppendLatencyComparison&)> run;
};

struct RateRow {
  std::string name;
  RoundFigures figures;
};

Result<RunFigures> figures_at_rate(const LoadResult& result) {
  ONCELOG_TRY(result.status);
  return RunFigures{.per_second = result.per_second(),
                    .p50_us = result.latency.quantile_us(0.5),
                    .p99_us = result.latency.quantile_us(0.99),
                    .p90_us = result.latency.quantile_us(0.9),
                    .p99_9_us = result.latency.quantile_us(0.999)};
}

Result<RunFigures> device_at_rate(const AppendLatencyComparison& comparison) {
  ONCELOG_TRY_ASSIGN(BareDevice device,
                     BareDevice::prepare(comparison.directory, comparison.work.batch_bytes()));
  Load load(real_clock(), comparison.times);
  return figures_at_rate(device.run(load));
}

Result<RunFigures> oncelog_at_rate(const AppendLatencyComparison& comparison) {
  const AppendWork& work = comparison.work;
  ONCELOG_TRY_ASSIGN(ScratchStore scratch, ScratchStore::open(comparison.directory, work));
  const std::int64_t fitting = kComparedBytesInFlightMax / work.batch_bytes();
  AppendLoad appends(scratch.opened(), work, {.in_flight = std::min<std::int64_t>(fitting, 1024)});
  Load load(real_clock(), comparison.times);
  ONCELOG_TRY_ASSIGN(const RunFigures figures, figures_at_rate(appends.run(load)));
  ONCELOG_TRY(scratch.close());
  return figures;
}

Result<RunFigures> peer_at_rate(const PeerEngine& peer, const AppendLatencyComparison& comparison) {
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory own,
                     TemporaryDirectory::make_in(comparison.directory, "oncelog-bench"));
  const LoadTimes& times = comparison.times;
  ONCELOG_TRY_ASSIGN(
      const Json output,
      run_program(kPeersProgram, {text("{}-rate", peer.mode), "--dir", own.path(), "--bytes",
                                  text("{}", comparison.work.batch_bytes()), "--rate",
                                  text("{}", times.rate), "--warm-up-ms",
                                  text("{}", times.warm_up_ms), "--ms", text("{}", times.run_ms)}));
  return figures_in(output);
}

/// By the rule of `LoadResult::overloaded`.
bool fell_behind(const RateRow& engine, const LoadTimes& times) {
  LoadResult result;
  result.rate = times.rate;
  result.run_ms = times.run_ms;
  result.slices = {static_cast<std::uint64_t>(engine.figures.median_of(&RunFigures::per_second) *
                                              static_cast<double>(times.run_ms) / 1000)};
  return result.overloaded();
}

const char* strategy_name_of(const AppendWork& work) {
  return work.commit == CommitStrategy::kPerLog ? kPerLogStrategy : kJournalStrategy;
}

/// The figures of `engine` by which `contests_of` compares runs at a fixed rate.
Series series_at_rate(const RateRow& engine, const AppendLatencyComparison& comparison) {
  const LoadTimes& times = comparison.times;
  const auto points_of = [&](RoundFigures::Figure figure) {
    Points points;
    for (const double value : engine.figures.sorted(figure))
      points.emplace_back(0, value);
    return points;
  };
  Series series{.name = engine.name,
                .rate = times.rate,
                .overloaded_rounds = fell_behind(engine, times) ? 1 : 0};
  series.round_per_second = points_of(&RunFigures::per_second);
  for (const auto& [percentile, figure] :
       {std::pair(kP50, &RunFigures::p50_us), std::pair(kP99, &RunFigures::p99_us)}) {
    if (std::cmp_greater_equal(times.rate * times.run_ms / 1000,
                               kPercentiles[percentile].samples_min))
      series.round_percentiles[percentile] = points_of(figure);
  }
  return series;
}

Report rate_engines_report(const std::vector<RateRow>& engines,
                           const AppendLatencyComparison& comparison) {
  const LoadTimes& times = comparison.times;
  const AppendWork& work = comparison.work;
  Report report;
  report.environment = Environment::of_directory(comparison.directory);
  report.options = {
      {"workload", text("{} durable appends of {} x {} bytes per second, for {}", times.rate,
                        work.records, work.record_bytes, times_text(times))},
      {"oncelog", text("commit strategy: {}; logs: {}", strategy_name_of(work), work.partitions)},
      {"figures", rounds_caption(comparison.rounds)}};
  std::vector<Series> series;
  series.reserve(engines.size());
  Table& table = report.tables.emplace_back();
  table.push_back({"", "completed/s", "p50, µs", "p99, µs"});
  const double samples = static_cast<double>(times.rate * times.run_ms) / 1000;
  for (const RateRow& engine : engines) {
    table.push_back({engine.name + (fell_behind(engine, times) ? " (overloaded)" : ""),
                     engine.figures.cell(&RunFigures::per_second, 0),
                     engine.figures.latency_cell(&RunFigures::p50_us, kP50, samples),
                     engine.figures.latency_cell(&RunFigures::p99_us, kP99, samples)});
    series.push_back(series_at_rate(engine, comparison));
  }
  report.contests = contests_of(series);
  return report;
}

Json rate_engines_json(const std::vector<RateRow>& engines,
                       const AppendLatencyComparison& comparison) {
  Json rows = Json::array();
  for (const RateRow& engine : engines) {
    Json row = Json::object({{"name", engine.name}});
    engine.figures.add_to(row, "per_second", &RunFigures::per_second);
    engine.figures.add_to(row, "p50_us", &RunFigures::p50_us);
    engine.figures.add_to(row, "p90_us", &RunFigures::p90_us);
    engine.figures.add_to(row, "p99_us", &RunFigures::p99_us);
    engine.figures.add_to(row, "p99_9_us", &RunFigures::p99_9_us);
    row.set("overloaded", fell_behind(engine, comparison.times));
    rows.push(std::move(row));
  }
  return Json::object({{"command", "compare"},
                       {"workload", "append"},
                       {"rate", comparison.times.rate},
                       {"commit", strategy_name_of(comparison.work)},
                       {"logs", comparison.work.partitions},
                       {"record_bytes", comparison.work.record_bytes},
                       {"records", comparison.work.records},
                       {"run_ms", comparison.times.run_ms},
                       {"rounds", comparison.rounds},
                       {"engines", std::move(rows)}});
}

Status check_rate_comparison(const AppendLatencyComparison& comparison) {
  const LoadTimes& times = comparison.times;
  const std::int64_t appends = times.rate * times.run_ms / 1000;
  if (appends < 1 || appends > kComparedAppendsMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("--rate {} with --ms {}: a run must have 1 to {} appends", times.rate,
                           times.run_ms, kComparedAppendsMax));
  }
  if (comparison.work.batch_bytes() <= kComparedBytesInFlightMax) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("--records {} with --record-bytes {}: a batch exceeds 32 MiB",
                         comparison.work.records, comparison.work.record_bytes));
}

}  // namespace

Result<LoadOutput> compare_append_latency(const AppendLatencyComparison& comparison) {
  ONCELOG_TRY(check_rate_comparison(comparison));
  std::vector<RateEngine> engines{{kBareDeviceName, device_at_rate}, {"oncelog", oncelog_at_rate}};
  std::vector<std::string> missing;
  for (const PeerEngine& peer : {kRocksDb, kSqlite}) {
    if (const Status present = check_peer(peer); present.ok()) {
      engines.push_back({peer.name, std::bind_front(peer_at_rate, peer)});
    } else {
      missing.push_back(present.error().message);
    }
  }
  const auto run = [&](std::size_t index, std::size_t round) {
    const Progress progress(round_label(engines[index].name, round, comparison.rounds));
    return engines[index].run(comparison);
  };
  ONCELOG_TRY_ASSIGN(const auto runs,
                     run_interleaved<RunFigures>(engines.size(), comparison.rounds, run));
  std::vector<RateRow> rows;
  rows.reserve(engines.size());
  for (std::size_t i = 0; i < engines.size(); ++i)
    rows.push_back({engines[i].name, RoundFigures(runs[i])});

  LoadOutput output{rate_engines_report(rows, comparison), rate_engines_json(rows, comparison)};
  output.add_missing(missing);
  return output;
}

}  // namespace oncelog::tools::bench
