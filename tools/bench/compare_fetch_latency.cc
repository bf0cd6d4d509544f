// Runs each kind of fetch on the engines that have it, and prints one table.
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
  ONCELOG_TRY_ASSIGN(
      const Json output,
      run_program(kPeersProgram, {"rocksdb-fetches", "--dir", directory, "--kind", fetch_name(kind),
                                  "--bytes", text("{}", batch_of_shape(work.shape).size()),
                                  "--log-bytes", text("{}", work.shape.bytes), "--fetch-bytes",
                                  text("{}", kTimedFetchBytes), "--ms", text("{}", work.run_ms)}));
  return figures_in(output);
}

FetchEngine kafka_fetches(KafkaPeer& kafka) {
  return {"Kafka",
          [&kafka](const std::string& directory, const TimedFetches& work,
                   FetchKind kind) -> Result<RunFigures> {
            const FillShape& shape = work.shape;
            ONCELOG_TRY_ASSIGN(
                const Json output,
                kafka.run(text("{} 1 {} {} {} {} {}", fetch_name(kind), shape.records,
                               shape.value_bytes, work.run_ms, shape.bytes, directory)));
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
    const auto run = [&](std::size_t index, std::size_t /*round*/) {
      return engines[index].run(scratch, comparison.work, kind);
    };
    ONCELOG_TRY_ASSIGN(const auto runs,
                       run_interleaved<RunFigures>(engines.size(), comparison.rounds, run));
    for (std::size_t i = 0; i < engines.size(); ++i)
      rows.push_back({kind, engines[i].name, RoundFigures(runs[i])});
  }
  return rows;
}

void print_fetch_rows(const std::vector<FetchRow>& rows, const FetchLatencyComparison& comparison) {
  const FillShape& shape = comparison.work.shape;
  print_line("fetches of {} KiB from {} MiB in batches of {} x {} bytes; {}",
             kTimedFetchBytes >> 10, shape.bytes >> 20, shape.records, shape.value_bytes,
             rounds_caption(comparison.rounds));
  Table table;
  table.push_back({"", "50 %, µs", "99 %, µs", "bytes returned", "device bytes"});
  for (const auto& [kind, engine, figures] : rows) {
    const double samples = figures.median_of(&RunFigures::per_second) *
                           static_cast<double>(comparison.work.run_ms) / 1000;
    table.push_back({text("{:<10} {}", fetch_name(kind), engine),
                     figures.latency_cell(&RunFigures::p50_us, kP50, samples),
                     figures.latency_cell(&RunFigures::p99_us, kP99, samples),
                     figures.cell(&RunFigures::read_bytes, 0),
                     figures.cell(&RunFigures::read_device_bytes, 0)});
  }
  print_table(table);
  print_line("A dash marks a percentile with too few samples; raise --ms.");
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

Status compare_fetch_latency(const FetchLatencyComparison& comparison) {
  const FillShape& shape = comparison.work.shape;
  if (shape.records * shape.value_bytes > kTimedFetchBytes) {
    return make_error(
        ErrorCode::kInvalidArgument,
        text("--records {} with --record-bytes {}: a batch exceeds the fetch size of {} bytes",
             shape.records, shape.value_bytes, kTimedFetchBytes));
  }
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(comparison.directory, "oncelog-bench"));
  std::vector<FetchEngine> engines{{"oncelog", time_fetches}};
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
    ONCELOG_TRY_ASSIGN(kafka, KafkaPeer::start(comparison.kafka_class_path, scratch.path()));
    engines.push_back(kafka_fetches(*kafka));
    ONCELOG_TRY(warm_up_fetches(engines.back(), scratch.path(), comparison));
  }
  ONCELOG_TRY_ASSIGN(const auto rows, measure_fetch_rows(engines, scratch.path(), comparison));

  const auto environment = Environment::of_directory(comparison.directory);
  if (comparison.json) {
    Json summary = fetch_rows_json(rows, comparison);
    summary.set("missing", Json::array_of(missing));
    if (kafka) summary.set("kafka_version", kafka->version());
    print_line("{}", to_text(environment.added_to(std::move(summary))));
    return {};
  }
  environment.print();
  print_fetch_rows(rows, comparison);
  if (kafka) print_line("Kafka version: {}", kafka->version());
  for (const std::string& line : missing)
    print_line("{}", line);
  return {};
}

}  // namespace oncelog::tools::bench
