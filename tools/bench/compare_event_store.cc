// Runs the event-store workload on each engine, and reports one table.
#include "tools/bench/compare_event_store.h"

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/rounds.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/round_figures.h"
#include "tools/bench/workloads/event_store.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

struct EventEngine {
  std::string name;
  std::function<Result<EventStoreRun>(const std::string& directory)> run;
};

struct EventRow {
  std::string operation;
  std::string engine;
  RoundFigures figures;
  RoundFigures of_oncelog;
};

struct EventResults {
  std::vector<EventRow> rows;
  std::vector<std::pair<std::string, std::int64_t>> verified_events;  ///< of all rounds, by engine
};

/// `driver` is "threads" or "loop".
EventEngine rocksdb_events(const char* driver, const EventStoreWork& work) {
  const auto run = [driver, work](const std::string& directory) -> Result<EventStoreRun> {
    ONCELOG_TRY_ASSIGN(const Json output,
                       run_program(kPeersProgram, {"rocksdb-events", "--dir", directory, "--driver",
                                                   driver, "--logs", text("{}", work.streams),
                                                   "--in-flight", text("{}", work.callers),
                                                   "--record-bytes", text("{}", work.event_bytes),
                                                   "--ms", text("{}", work.run_ms)}));
    EventStoreRun result{.verified_events = output["verified_events"].as_integer()};
    for (std::size_t i = 0; i < result.figures.size(); ++i)
      result.figures.at(i) = figures_in(output[kEventOperationNames.at(i)]);
    return result;
  };
  return {text("{}, {}", kRocksDb.name, driver), run};
}

RoundFigures rounds_of_operation(const std::vector<EventStoreRun>& runs, std::size_t operation) {
  std::vector<RunFigures> figures;
  figures.reserve(runs.size());
  for (const EventStoreRun& run : runs)
    figures.push_back(run.figures.at(operation));
  return RoundFigures(std::move(figures));
}

/// The first engine is the base of the ratios.
Result<EventResults> measure_event_engines(const std::vector<EventEngine>& engines,
                                           const std::string& scratch, std::int64_t rounds) {
  const auto run = [&](std::size_t index, std::size_t round) -> Result<EventStoreRun> {
    const Progress progress(round_label(engines[index].name, round, rounds));
    ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(scratch, "run"));
    ONCELOG_TRY(sync_file_system(own.path()));
    return engines[index].run(own.path());
  };
  ONCELOG_TRY_ASSIGN(const auto runs, run_interleaved<EventStoreRun>(engines.size(), rounds, run));
  EventResults results;
  for (std::size_t operation = 0; operation < kEventOperationNames.size(); ++operation) {
    const RoundFigures base = rounds_of_operation(runs.front(), operation);
    for (std::size_t i = 0; i < engines.size(); ++i) {
      const RoundFigures figures = rounds_of_operation(runs[i], operation);
      results.rows.push_back(
          {kEventOperationNames.at(operation), engines[i].name, figures, figures.rates_over(base)});
    }
  }
  for (std::size_t i = 0; i < engines.size(); ++i) {
    std::int64_t events = 0;
    for (const EventStoreRun& one : runs[i])
      events += one.verified_events;
    results.verified_events.emplace_back(engines[i].name, events);
  }
  return results;
}

Facts event_method(const EventStoreComparison& comparison) {
  const EventStoreWork& work = comparison.work;
  return {
      {"workload", text("{} streams, {} callers, durable events of {} bytes", work.streams,
                        work.callers, work.event_bytes)},
      {"create", text("each stream with its first event; the other operations run for {} ms each",
                      work.run_ms)},
      {"append", "with an expected version"},
      {"atomic", "to two streams"},
      {"read", text("the last {} events", kEventsRead)},
      {"trim", text("an append that keeps the last {}", kEventsKept)},
      {"oncelog", text("commit strategy: {}", comparison.commit)},
      {"figures", rounds_caption(comparison.rounds)}};
}

Report event_report(const EventResults& results, const EventStoreComparison& comparison) {
  Report report;
  report.environment = Environment::of_directory(comparison.directory);
  report.options = event_method(comparison);
  Table& table = report.tables.emplace_back();
  table.push_back({"", "operations/s", "of oncelog", "p50, µs", "p99, µs"});
  for (const auto& [operation, engine, figures, of_oncelog] : results.rows) {
    const double samples = figures.median_of(&RunFigures::operations);
    table.push_back({text("{:<7} {}", operation, engine), figures.cell(&RunFigures::per_second, 0),
                     of_oncelog.cell(&RunFigures::per_second, 2),
                     figures.latency_cell(&RunFigures::p50_us, kP50, samples),
                     figures.latency_cell(&RunFigures::p99_us, kP99, samples)});
    if (report.contests.empty() || report.contests.back().condition != operation)
      report.contests.push_back({operation, "operations/s"});
    report.contests.back().sides.push_back(
        {engine, SideRole::kPeer, figures.sorted(&RunFigures::per_second)});
  }
  report.notes = {
      "A dash marks a percentile with too few samples; raise --ms, or --logs for create."};
  for (const auto& [engine, events] : results.verified_events)
    report.notes.push_back(text("{}: verified {} events after reopening", engine, events));
  return report;
}

Json event_results_json(const EventResults& results, const EventStoreComparison& comparison) {
  Json::Array engines;
  for (const auto& [operation, engine, figures, of_oncelog] : results.rows) {
    Json& row = engines.emplace_back(Json::object({{"operation", operation}, {"name", engine}}));
    figures.add_to(row, "operations", &RunFigures::operations);
    figures.add_to(row, "per_second", &RunFigures::per_second);
    of_oncelog.add_to(row, "of_oncelog", &RunFigures::per_second);
    figures.add_to(row, "p50_us", &RunFigures::p50_us);
    figures.add_to(row, "p99_us", &RunFigures::p99_us);
  }
  Json::Array verified;
  for (const auto& [engine, events] : results.verified_events)
    verified.push_back(Json::object({{"name", engine}, {"events", events}}));
  const EventStoreWork& work = comparison.work;
  return Json::object({{"command", "compare"},
                       {"workload", "event-store"},
                       {"commit", comparison.commit},
                       {"logs", work.streams},
                       {"in_flight", work.callers},
                       {"record_bytes", work.event_bytes},
                       {"events_read", kEventsRead},
                       {"events_kept", kEventsKept},
                       {"run_ms", work.run_ms},
                       {"rounds", comparison.rounds},
                       {"engines", std::move(engines)},
                       {"verified", std::move(verified)}});
}

}  // namespace

Result<LoadOutput> compare_event_store(const EventStoreComparison& comparison) {
  const EventStoreWork& work = comparison.work;
  if (const std::optional<std::string> problem = event_work_problem(work))
    return make_error(ErrorCode::kInvalidArgument, *problem);
  ONCELOG_TRY(reserve_stream_descriptors(work.streams));
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(comparison.directory, "oncelog-bench"));
  const auto on_oncelog = [&](const std::string& directory) {
    return run_event_store(directory, work, strategy_named(comparison.commit));
  };
  std::vector<EventEngine> engines{{"oncelog", on_oncelog}};
  std::vector<std::string> missing;
  if (const Status present = check_peer(kRocksDb); present.ok()) {
    engines.push_back(rocksdb_events("threads", work));
    engines.push_back(rocksdb_events("loop", work));
  } else {
    missing.push_back(present.error().message);
  }
  ONCELOG_TRY_ASSIGN(const EventResults results,
                     measure_event_engines(engines, scratch.path(), comparison.rounds));
  LoadOutput output{event_report(results, comparison), event_results_json(results, comparison)};
  output.add_missing(missing);
  return output;
}

}  // namespace oncelog::tools::bench
