// Runs each kind of fetch on the engines that have it, and reports one table.
#include "tools/bench/compare_fetch_latency.h"

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "tools/bench/measure/rounds.h"
#include "tools/bench/peers/kafka_peer.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/round_figures.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr const char* kOwnFetchEngine = "oncelog";
constexpr std::array kFetchKinds{FetchKind::kTailing, FetchKind::kCached, FetchKind::kCold,
                                 FetchKind::kCommitted};

std::string fetch_name(FetchKind kind) {
  constexpr std::array kNames{"tailing", "cached", "cold", "committed"};
  return kNames.at(static_cast<std::size_t>(kind));
}

struct FetchEngine {
  std::string name;
  std::function<Result<RunFigures>(const std::string&, const TimedFetches&, FetchKind)> time;
  bool stores_aborted_records = true;

  Result<RunFigures> run(const std::string& scratch, const TimedFetches& work,
                         FetchKind kind) const {
    ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(scratch, "run"));
    return time(own.path(), work, kind);
  }
};

struct FetchRow {
  FetchKind kind = FetchKind::kCached;
  std::string engine;
  RoundFigures figures;
};

Result<RunFigures> time_rocksdb_fetches(const std::string& directory, const TimedFetches& work,
                                        FetchKind kind) {
  RecordValues values(work.shape.value_bytes);
  ONCELOG_TRY_ASSIGN(
      const Json output,
      run_program(kPeersProgram, {"rocksdb-fetches", "--dir", directory, "--kind", fetch_name(kind),
                                  "--bytes", text("{}", batch_of_shape(work.shape, values).size()),
                                  "--log-bytes", text("{}", work.shape.bytes), "--fetch-bytes",
                                  text("{}", kTimedFetchBytes), "--ms", text("{}", work.run_ms)}));
  return figures_in(output);
}

FetchEngine kafka_fetches(KafkaPeer& kafka) {
  return {"Kafka",
          [&kafka](const std::string& directory, const TimedFetches& work,
                   FetchKind kind) -> Result<RunFigures> {
            const FillShape& shape = work.shape;
            ONCELOG_TRY_ASSIGN(const Json output,
                               kafka.run(text("{} 1 {} {} {} {}", fetch_name(kind), shape.records,
                                              work.run_ms, shape.bytes, directory)));
            return figures_in(output);
          }};
}

/// Runs all kinds, so that the JIT compiler has seen every path before the first measurement.
Status warm_up_fetches(const FetchEngine& kafka, const std::string& scratch,
                       const FetchLatencyComparison& comparison) {
  TimedFetches brief = comparison.work;
  brief.run_ms = std::min<std::int64_t>(brief.run_ms, 250);
  brief.shape.bytes = std::min<std::int64_t>(brief.shape.bytes, 8 << 20);
  return warm_up_jvm(comparison.warm_up_ms, [&]() -> Result<double> {
    double rates = 0;
    for (const FetchKind kind : kFetchKinds) {
      ONCELOG_TRY_ASSIGN(const RunFigures run, kafka.run(scratch, brief, kind));
      rates += run.per_second;
    }
    return rates;
  });
}

Result<std::vector<FetchRow>> measure_fetch_rows(const std::vector<FetchEngine>& all,
                                                 const std::string& scratch,
                                                 const FetchLatencyComparison& comparison) {
  std::vector<FetchRow> rows;
  for (const FetchKind kind : kFetchKinds) {
    std::vector<FetchEngine> engines = all;
    if (kind == FetchKind::kCommitted)
      std::erase_if(engines, [](const FetchEngine& one) { return !one.stores_aborted_records; });
    const auto run = [&](std::size_t index, std::size_t round) {
      const Progress progress(
          round_label(text("{} fetches of {}", fetch_name(kind), engines[index].name), round,
                      comparison.rounds));
      return engines[index].run(scratch, comparison.work, kind);
    };
    ONCELOG_TRY_ASSIGN(const auto runs,
                       run_interleaved<RunFigures>(engines.size(), comparison.rounds, run));
    for (std::size_t i = 0; i < engines.size(); ++i)
      rows.push_back({kind, engines[i].name, RoundFigures(runs[i])});
  }
  return rows;
}

Report fetch_rows_report(const std::vector<FetchRow>& rows,
                         const FetchLatencyComparison& comparison) {
  const FillShape& shape = comparison.work.shape;
  Report report;
  report.environment = Environment::of_directory(comparison.directory);
  report.options = {{"workload", text("fetches of {} KiB from {} MiB in batches of {} x {} bytes",
                                      kTimedFetchBytes >> 10, shape.bytes >> 20, shape.records,
                                      shape.value_bytes)},
                    {"figures", rounds_caption(comparison.rounds)}};
  for (const FetchKind kind : kFetchKinds)
    report.contests.push_back({fetch_name(kind) + " fetch", "p50 latency", true});
  Table& table = report.tables.emplace_back();
  table.push_back({"", "p50, µs", "p99, µs", "bytes returned", "device bytes"});
  for (const auto& [kind, engine, figures] : rows) {
    const double samples = figures.median_of(&RunFigures::per_second) *
                           static_cast<double>(comparison.work.run_ms) / 1000;
    table.push_back({text("{:<10} {}", fetch_name(kind), engine),
                     figures.latency_cell(&RunFigures::p50_us, kP50, samples),
                     figures.latency_cell(&RunFigures::p99_us, kP99, samples),
                     figures.cell(&RunFigures::read_bytes, 0),
                     figures.cell(&RunFigures::read_device_bytes, 0)});
    if (samples < static_cast<double>(kPercentiles[kP50].samples_min)) continue;
    report.contests.at(static_cast<std::size_t>(kind))
        .sides.push_back({engine, engine == kOwnFetchEngine ? SideRole::kOwn : SideRole::kPeer,
                          figures.sorted(&RunFigures::p50_us)});
  }
  report.notes = {"A dash marks a percentile with too few samples; raise --ms."};
  return report;
}

Json fetch_rows_json(const std::vector<FetchRow>& rows, const FetchLatencyComparison& comparison) {
  Json::Array engines;
  for (const auto& [kind, engine, figures] : rows) {
    Json& row = engines.emplace_back(Json::object({{"fetch", fetch_name(kind)}, {"name", engine}}));
    figures.add_to(row, "p50_us", &RunFigures::p50_us);
    figures.add_to(row, "p99_us", &RunFigures::p99_us);
    figures.add_to(row, "read_bytes", &RunFigures::read_bytes);
    figures.add_to(row, "read_device_bytes", &RunFigures::read_device_bytes);
  }
  const FillShape& shape = comparison.work.shape;
  return Json::object({{"command", "compare"},
                       {"workload", "fetch-latency"},
                       {"record_bytes", shape.value_bytes},
                       {"records", shape.records},
                       {"log_mib", shape.bytes >> 20},
                       {"rounds", comparison.rounds},
                       {"engines", std::move(engines)}});
}

}  // namespace

Result<LoadOutput> compare_fetch_latency(const FetchLatencyComparison& comparison) {
  const FillShape& shape = comparison.work.shape;
  if (shape.records * shape.value_bytes > kTimedFetchBytes) {
    return make_error(
        ErrorCode::kInvalidArgument,
        text("--records {} with --record-bytes {}: a batch exceeds the fetch size of {} bytes",
             shape.records, shape.value_bytes, kTimedFetchBytes));
  }
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(comparison.directory, "oncelog-bench"));
  std::vector<FetchEngine> engines{{kOwnFetchEngine, time_fetches}};
  std::vector<std::string> missing;
  if (const Status present = check_peer(kRocksDb); present.ok()) {
    engines.push_back({kRocksDb.name, time_rocksdb_fetches, false});
  } else {
    missing.push_back(present.error().message);
  }
  std::unique_ptr<KafkaPeer> kafka;
  if (comparison.kafka_class_path.empty()) {
    missing.emplace_back(kKafkaIsMissing);
  } else {
    ONCELOG_TRY_ASSIGN(
        kafka, KafkaPeer::start(comparison.kafka_class_path, scratch.path(), shape.value_bytes));
    engines.push_back(kafka_fetches(*kafka));
    ONCELOG_TRY(warm_up_fetches(engines.back(), scratch.path(), comparison));
  }
  ONCELOG_TRY_ASSIGN(const auto rows, measure_fetch_rows(engines, scratch.path(), comparison));

  LoadOutput output{fetch_rows_report(rows, comparison), fetch_rows_json(rows, comparison)};
  output.add_missing(missing);
  if (kafka) {
    output.report.options.emplace_back("Kafka version", kafka->version());
    output.summary.set("kafka_version", kafka->version());
  }
  return output;
}

}  // namespace oncelog::tools::bench
