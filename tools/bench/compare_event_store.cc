// Runs the event-store workload on each engine, and prints one table.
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
  const auto run = [&](std::size_t index, std::size_t /*round*/) -> Result<EventStoreRun> {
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

void print_event_method(const EventStoreComparison& comparison) {
  const EventStoreWork& work = comparison.work;
  print_line("{} streams, {} callers, durable events of {} bytes; {}", work.streams, work.callers,
             work.event_bytes, rounds_caption(comparison.rounds));
  print_line("create: each stream with its first event; the other operations run for {} ms each",
             work.run_ms);
  print_line(
      "append: with an expected version; atomic: to two streams; read: the last {} events; trim: "
      "an append that keeps the last {}",
      kEventsRead, kEventsKept);
  print_line("oncelog's commit strategy: {}", comparison.commit);
}

void print_event_results(const EventResults& results) {
  Table table;
  table.push_back({"", "operations/s", "of oncelog", "p50, µs", "p99, µs"});
  for (const auto& [operation, engine, figures, of_oncelog] : results.rows) {
    const double samples = figures.median_of(&RunFigures::operations);
    table.push_back({text("{:<7} {}", operation, engine), figures.cell(&RunFigures::per_second, 0),
                     of_oncelog.cell(&RunFigures::per_second, 2),
                     figures.latency_cell(&RunFigures::p50_us, kP50, samples),
                     figures.latency_cell(&RunFigures::p99_us, kP99, samples)});
  }
  print_table(table);
  print_line("A dash marks a percentile with too few samples; raise --ms, or --logs for create.");
  for (const auto& [engine, events] : results.verified_events)
    print_line("{}: verified {} events after reopening", engine, events);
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

Status compare_event_store(const EventStoreComparison& comparison) {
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
  const auto environment = Environment::of_directory(comparison.directory);
  if (!comparison.json) {
    environment.print();
    print_event_method(comparison);
    for (const std::string& line : missing)
      print_line("{}", line);
  }
  ONCELOG_TRY_ASSIGN(const EventResults results,
                     measure_event_engines(engines, scratch.path(), comparison.rounds));
  if (!comparison.json) {
    print_event_results(results);
    return {};
  }
  Json summary = event_results_json(results, comparison);
  summary.set("missing", Json::array_of(missing));
  print_line("{}", to_text(environment.added_to(std::move(summary))));
  return {};
}

}  // namespace oncelog::tools::bench
