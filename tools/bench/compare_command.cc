// `oncelog bench compare`: one workload on oncelog and on other engines.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/measure/default_directory.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/peers/kafka_peer.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/compare_reads.h"
#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct CompareArguments {
  std::int64_t threads = 1;
  std::int64_t record_bytes = 1024;
  std::int64_t records = 1;
  std::int64_t run_ms = 1000;
  std::int64_t rounds = 5;
  std::string directory = bench::default_directory();
  bool json = false;
  std::string workload;
  std::int64_t log_mib = 256;
  std::string kafka_class_path;
  std::int64_t warm_up_ms = 5000;

  bool is_durable_append() const { return workload == "append"; }
  bool reads() const { return workload == "fetch" || workload == "recovery"; }
};

/// Of one run, or the medians of several.
struct RunFigures {
  double per_second = 0;  ///< commits, or MB for a workload that reads
  double p50_us = 0;
  double p99_us = 0;
};

struct Contender {
  std::string name;
  std::function<Result<RunFigures>(const std::string& directory)> run;
  std::vector<RunFigures> runs;
};

RunFigures figures_in(const Json& answer) {
  return RunFigures{bench::number_in(answer, "per_second"), bench::number_in(answer, "p50_us"),
                    bench::number_in(answer, "p99_us")};
}

Result<RunFigures> run_other(std::string_view program, std::vector<std::string> mode,
                             const CompareArguments& arguments) {
  mode.insert(mode.end(),
              {"--threads", text("{}", arguments.threads), "--ms", text("{}", arguments.run_ms)});
  ONCELOG_TRY_ASSIGN(const Json answer, bench::run_program(program, mode));
  return figures_in(answer);
}

Result<RunFigures> run_oncelog(const std::string& directory, const CompareArguments& arguments) {
  if (arguments.reads()) {
    const bench::FillShape shape{arguments.log_mib << 20, arguments.records,
                                 arguments.record_bytes};
    ONCELOG_TRY_ASSIGN(const double rate,
                       arguments.workload == "fetch"
                           ? bench::measure_log_fetch(directory, shape, arguments.run_ms)
                           : bench::measure_log_recovery(directory, shape));
    return RunFigures{.per_second = rate};
  }
  const bench::AppendWork work{
      .record_bytes = arguments.record_bytes,
      .records = arguments.records,
      .durability = arguments.is_durable_append() ? Durability::kDurable : Durability::kWritten};
  ONCELOG_TRY_ASSIGN(bench::ScratchStore scratch, bench::ScratchStore::open(directory, work));
  bench::Load load(bench::real_clock(), {.run_ms = arguments.run_ms});
  const bench::LoadResult result = run_appends(load, scratch, work, {.callers = arguments.threads});
  ONCELOG_TRY(result.status);
  ONCELOG_TRY(scratch.close());
  const auto micros = [&](double part) {
    return static_cast<double>(result.latency.quantile(part)) / 1000;
  };
  return RunFigures{result.per_second(), micros(0.5), micros(0.99)};
}

Result<RunFigures> run_kafka(bench::KafkaPeer& kafka, const std::string& directory,
                             const CompareArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const Json answer,
                     kafka.run(text("{} {} {} {} {} {} {}", arguments.workload, arguments.threads,
                                    arguments.records, arguments.record_bytes, arguments.run_ms,
                                    arguments.log_mib << 20, directory)));
  return figures_in(answer);
}

/// Repeats short runs for the JIT compiler. Durable appends alternate with buffered ones, because a
/// slow disk allows too few of them to trigger compilation.
Status warm_up_kafka(bench::KafkaPeer& kafka, const std::string& scratch,
                     const CompareArguments& arguments) {
  CompareArguments brief = arguments;
  brief.run_ms = std::min<std::int64_t>(arguments.run_ms, 250);
  brief.log_mib = std::min<std::int64_t>(arguments.log_mib, 32);
  const std::int64_t end_ns = bench::real_clock().now_ns() + arguments.warm_up_ms * 1'000'000;
  for (int turn = 0; bench::real_clock().now_ns() < end_ns; ++turn) {
    if (arguments.is_durable_append())
      brief.workload = turn % 2 == 0 ? "append" : "buffered-append";
    ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(scratch, "run"));
    ONCELOG_TRY(run_kafka(kafka, own.path(), brief).status());
  }
  return {};
}

/// The engines other than Kafka that can run the workload. The first is the base of the ratios.
std::vector<Contender> contenders(const CompareArguments& arguments,
                                  std::vector<std::string>& missing) {
  std::vector<Contender> all;
  all.push_back(
      {"oncelog",
       [&arguments](const std::string& directory) { return run_oncelog(directory, arguments); },
       {}});
  if (!arguments.is_durable_append()) return all;
  all.insert(all.begin(), {"raw log",
                           [&arguments](const std::string& directory) {
                             const std::int64_t bytes = arguments.record_bytes * arguments.records;
                             return run_other(bench::kBaselineProgram,
                                              {"append-threads", "--file", directory + "/../raw",
                                               "--bytes", text("{}", bytes)},
                                              arguments);
                           },
                           {}});
  for (const bench::PeerEngine& peer : {bench::kRocksDb, bench::kSqlite}) {
    if (const Status present = bench::check_peer(peer); !present.ok()) {
      missing.push_back(present.error().message);
      continue;
    }
    all.push_back({peer.name,
                   [&arguments, engine = std::string(peer.mode)](const std::string& directory) {
                     return run_other(bench::kPeersProgram,
                                      {engine, "--dir", directory, "--record-bytes",
                                       text("{}", arguments.record_bytes), "--records",
                                       text("{}", arguments.records)},
                                      arguments);
                   },
                   {}});
  }
  return all;
}

RunFigures medians(const std::vector<RunFigures>& runs) {
  const auto of = [&](double RunFigures::*figure) {
    std::vector<double> values;
    for (const RunFigures& run : runs)
      values.push_back(run.*figure);
    return bench::median(std::move(values));
  };
  return {of(&RunFigures::per_second), of(&RunFigures::p50_us), of(&RunFigures::p99_us)};
}

/// Each round runs all of them, beginning with another one.
Status run_rounds(std::vector<Contender>& all, const std::string& scratch,
                  const CompareArguments& arguments) {
  for (std::size_t round = 0; round < static_cast<std::size_t>(arguments.rounds); ++round) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      Contender& contender = all[(round + i) % all.size()];
      ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(scratch, "run"));
      ONCELOG_TRY_ASSIGN(const RunFigures figures, contender.run(own.path()));
      contender.runs.push_back(figures);
    }
  }
  return {};
}

struct EngineComparison {
  std::vector<std::pair<std::string, RunFigures>> engines;
  std::vector<std::string> missing;
  std::string kafka_version;

  double ratio(const RunFigures& figures) const {
    const double base = engines.front().second.per_second;
    return base > 0 ? figures.per_second / base : 0;
  }
};

Result<EngineComparison> compare_engines(const CompareArguments& arguments) {
  if (arguments.reads() && arguments.threads != 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("--threads {}: the {} workload uses one thread", arguments.threads,
                           arguments.workload));
  }
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(arguments.directory, "oncelog-bench"));
  EngineComparison result;
  std::vector<Contender> all = contenders(arguments, result.missing);
  std::unique_ptr<bench::KafkaPeer> kafka;
  if (arguments.kafka_class_path.empty()) {
    result.missing.emplace_back("Kafka is not measured: --kafka-classpath was not given");
  } else {
    ONCELOG_TRY_ASSIGN(kafka, bench::KafkaPeer::start(arguments.kafka_class_path, scratch.path()));
    ONCELOG_TRY(warm_up_kafka(*kafka, scratch.path(), arguments));
    result.kafka_version = kafka->version();
    all.push_back(
        {"Kafka",
         [&](const std::string& directory) { return run_kafka(*kafka, directory, arguments); },
         {}});
  }
  ONCELOG_TRY(run_rounds(all, scratch.path(), arguments));
  for (const Contender& contender : all)
    result.engines.emplace_back(contender.name, medians(contender.runs));
  return result;
}

void print_engines(const EngineComparison& result, const CompareArguments& arguments) {
  if (arguments.reads()) {
    print_line("{} of {} MiB in batches of {} x {} bytes; medians of {} runs\n", arguments.workload,
               arguments.log_mib, arguments.records, arguments.record_bytes, arguments.rounds);
    print_line("{:<10} {:>12} {:>12}", "", "MB/s", "of oncelog");
  } else {
    const bool durable = arguments.is_durable_append();
    print_line("{} threads, each commits {} x {} bytes {} and waits; medians of {} runs\n",
               arguments.threads, arguments.records, arguments.record_bytes,
               durable ? "durably" : "to the page cache", arguments.rounds);
    print_line("{:<10} {:>12} {:>12} {:>10} {:>10}", "", "commits/s",
               durable ? "of raw log" : "of oncelog", "50 %, µs", "99 %, µs");
  }
  for (const auto& [name, figures] : result.engines) {
    print_line(
        "{:<10} {:>12.0f} {:>12.2f}{}", name, figures.per_second, result.ratio(figures),
        arguments.reads() ? "" : text(" {:>10.1f} {:>10.1f}", figures.p50_us, figures.p99_us));
  }
  if (!result.kafka_version.empty()) print_line("Kafka version: {}", result.kafka_version);
  for (const std::string& line : result.missing)
    print_line("{}", line);
}

Json engines_json(const EngineComparison& result, const CompareArguments& arguments) {
  Json::Array rows;
  for (const auto& [name, figures] : result.engines) {
    Json& row = rows.emplace_back(Json::object({{"name", name}}));
    row.set(arguments.reads() ? "mb_per_second" : "per_second", figures.per_second);
    row.set(arguments.is_durable_append() ? "of_raw_log" : "of_oncelog", result.ratio(figures));
    if (arguments.reads()) continue;
    row.set("p50_us", figures.p50_us);
    row.set("p99_us", figures.p99_us);
  }
  Json summary = Json::object({{"command", "compare"},
                               {"workload", arguments.workload},
                               {"threads", arguments.threads},
                               {"record_bytes", arguments.record_bytes},
                               {"records", arguments.records},
                               {"rounds", arguments.rounds},
                               {"engines", std::move(rows)},
                               {"missing", Json::array_of(result.missing)}});
  if (arguments.reads()) summary.set("log_mib", arguments.log_mib);
  if (!result.kafka_version.empty()) summary.set("kafka_version", result.kafka_version);
  return summary;
}

int run_compare(const CompareArguments& arguments) {
  const Result<EngineComparison> result = compare_engines(arguments);
  if (!result.ok()) return fail(result.error());
  if (arguments.json) {
    print_line("{}", to_text(engines_json(*result, arguments)));
  } else {
    print_engines(*result, arguments);
  }
  return kExitFine;
}

}  // namespace

void add_bench_compare(Command& bench) {
  const auto arguments = std::make_shared<CompareArguments>();
  bench
      .add("compare",
           "Compare oncelog with a raw log, RocksDB, SQLite and Kafka's log.\n"
           "The raw log has no format, checksum or index and shows the limit of the disk.\n"
           "RocksDB (synced writes) and SQLite (WAL, synchronous=FULL) run if their libraries\n"
           "are installed. Kafka (flush.messages=1 for durable appends) runs\n"
           "with --kafka-classpath. Runs are interleaved.",
           "oncelog bench compare --threads 64 --dir /var/tmp")
      .choice("--workload", arguments->workload, {"append", "buffered-append", "fetch", "recovery"},
              "append is durable; the others run only on oncelog and Kafka")
      .text("--kafka-classpath", arguments->kafka_class_path,
            "Java class path with Kafka 4.4, such as '/opt/kafka/libs/*'; needs a JDK")
      .seconds("--warm-up", arguments->warm_up_ms, "seconds of unmeasured runs for Kafka's JVM", 0,
               3'600'000)
      .number("--log-mib", arguments->log_mib, "size of the log to fetch or recover", 1, 1000)
      .number("--threads", arguments->threads, "committing threads", 1, 1024)
      .number("--record-bytes", arguments->record_bytes, "size of each record value", 1, 1 << 20)
      .number("--records", arguments->records, "records per commit", 1, 10'000)
      .number("--ms", arguments->run_ms, "length of a run, milliseconds", 10, 3'600'000)
      .number("--rounds", arguments->rounds, "runs per engine", 1, 1000)
      .text("--dir", arguments->directory, "directory for temporary files, on the disk to measure")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run_compare(*arguments); });
}

}  // namespace oncelog::tools
