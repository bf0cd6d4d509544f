// `oncelog bench compare`: one workload on oncelog and on other engines.
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/compare_append_latency.h"
#include "tools/bench/compare_event_store.h"
#include "tools/bench/compare_fetch_latency.h"
#include "tools/bench/compare_many_logs.h"
#include "tools/bench/compare_restart.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/default_directory.h"
#include "tools/bench/measure/rounds.h"
#include "tools/bench/measure/run_figures.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/peers/kafka_peer.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/round_figures.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/compare_reads.h"
#include "tools/bench/workloads/copy_job.h"
#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// The options of the workloads with many logs.
struct ManyLogsArguments {
  std::optional<std::int64_t> logs;
  std::optional<std::int64_t> in_flight;
  std::optional<std::int64_t> journal_mib;
  std::optional<std::int64_t> warm_up_mib;
  std::optional<std::int64_t> cache_mib;
  bool cold_read = false;
  std::string only;
  std::string raft_engine;

  bool any() const { return logs || any_but_logs(); }
  bool any_but_logs() const { return in_flight || any_but_counts(); }
  bool any_but_counts() const {
    return journal_mib || warm_up_mib || cache_mib || cold_read || !only.empty() ||
           !raft_engine.empty();
  }
};

struct CompareArguments {
  std::int64_t threads = 1;
  std::optional<std::int64_t> rate;
  std::int64_t record_bytes = 1024;
  std::int64_t records = 1;
  std::int64_t keys = 0;
  std::int64_t run_ms = 1000;
  std::int64_t rounds = 5;
  std::string directory = bench::default_directory();
  bench::LoadArguments output;  ///< only its --json and --html
  std::string workload;
  std::int64_t log_mib = 256;
  std::string kafka_class_path;
  std::int64_t warm_up_ms = 5000;
  std::string commit;
  // The defaults of these depend on the workload.
  std::optional<std::int64_t> given_record_bytes;
  std::optional<std::int64_t> given_log_mib;
  std::optional<std::int64_t> given_run_ms;
  std::optional<std::int64_t> given_rounds;
  ManyLogsArguments many_logs;

  bool is_durable_append() const { return workload == "append"; }
  bool is_job() const { return workload == "job"; }
  bool reads() const { return workload == "fetch" || workload == "recovery"; }
  bench::FillShape shape() const { return {log_mib << 20, records, record_bytes}; }
};

using bench::RoundFigures;
using bench::RunFigures;

constexpr const char* kRawLogName = "raw log";

struct Contender {
  std::string name;
  std::function<Result<RunFigures>(const std::string& directory)> run;
};

Result<RunFigures> run_other(std::string_view program, std::vector<std::string> mode,
                             const CompareArguments& arguments) {
  mode.insert(mode.end(),
              {"--threads", text("{}", arguments.threads), "--ms", text("{}", arguments.run_ms)});
  ONCELOG_TRY_ASSIGN(const Json output, bench::run_program(program, mode));
  return bench::figures_in(output);
}

Result<RunFigures> run_oncelog(const std::string& directory, const CompareArguments& arguments) {
  const CommitStrategy commit = bench::strategy_named(arguments.commit);
  if (arguments.reads()) {
    const bench::FillShape shape = arguments.shape();
    ONCELOG_TRY_ASSIGN(const double rate,
                       arguments.workload == "fetch"
                           ? bench::measure_log_fetch(directory, shape, arguments.run_ms, commit)
                           : bench::measure_log_recovery(directory, shape, commit));
    return RunFigures{.per_second = rate};
  }
  const bench::AppendWork work{
      .record_bytes = arguments.record_bytes,
      .records = arguments.records,
      .durability = arguments.is_durable_append() ? Durability::kDurable : Durability::kWritten,
      .commit = commit};
  ONCELOG_TRY_ASSIGN(bench::ScratchStore scratch, bench::ScratchStore::open(directory, work));
  bench::AppendLoad appends(scratch.opened(), work, {.callers = arguments.threads});
  ONCELOG_TRY_ASSIGN(const bench::LoadResult result, appends.measure({.run_ms = arguments.run_ms}));
  ONCELOG_TRY(scratch.close());
  return figures_of(result);
}

Result<RunFigures> run_kafka(bench::KafkaPeer& kafka, const std::string& directory,
                             const CompareArguments& arguments) {
  ONCELOG_TRY_ASSIGN(
      const Json output,
      kafka.run(text("{} {} {} {} {} {}", arguments.workload, arguments.threads, arguments.records,
                     arguments.run_ms, arguments.log_mib << 20, directory)));
  return bench::figures_in(output);
}

/// Durable appends alternate with buffered ones, because a slow disk allows too few of them to
/// trigger compilation.
Status warm_up_kafka(bench::KafkaPeer& kafka, const std::string& scratch,
                     const CompareArguments& arguments) {
  CompareArguments brief = arguments;
  brief.run_ms = std::min<std::int64_t>(arguments.run_ms, 250);
  brief.log_mib = std::min<std::int64_t>(arguments.log_mib, 32);
  const auto rate_of = [&](const std::string& workload) -> Result<double> {
    brief.workload = workload;
    ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(scratch, "run"));
    ONCELOG_TRY_ASSIGN(const RunFigures run, run_kafka(kafka, own.path(), brief));
    return run.per_second;
  };
  return bench::warm_up_jvm(arguments.warm_up_ms, [&] {
    const Result<double> rate = rate_of(arguments.workload);
    return rate.ok() && arguments.is_durable_append() ? rate_of("buffered-append") : rate;
  });
}

std::vector<Contender> job_contenders(const CompareArguments& arguments,
                                      std::vector<std::string>& missing) {
  const bench::CopyJob job{arguments.records, arguments.record_bytes,
                           arguments.run_ms,  bench::strategy_named(arguments.commit),
                           arguments.log_mib, arguments.keys};
  const auto on_oncelog = [job](const std::string& directory) {
    return bench::measure_copy_job(directory, job);
  };
  const auto on_sqlite = [job](const std::string& directory) -> Result<RunFigures> {
    ONCELOG_TRY_ASSIGN(
        const Json output,
        bench::run_program(bench::kPeersProgram,
                           {"sqlite-job", "--dir", directory, "--record-bytes",
                            text("{}", job.record_bytes), "--records", text("{}", job.records),
                            "--input-records", text("{}", job.input_records()), "--ms",
                            text("{}", job.run_ms), "--keys", text("{}", job.keys)}));
    return bench::figures_in(output);
  };
  const Status present = bench::check_peer(bench::kSqlite);
  if (present.ok()) return {{"oncelog", on_oncelog}, {bench::kSqlite.name, on_sqlite}};
  missing.push_back(present.error().message);
  return {{"oncelog", on_oncelog}};
}

/// The engines other than Kafka that can run the workload. The first is the base of the ratios.
std::vector<Contender> contenders(const CompareArguments& arguments,
                                  std::vector<std::string>& missing) {
  if (arguments.is_job()) return job_contenders(arguments, missing);
  std::vector<Contender> all;
  all.push_back({"oncelog", [&arguments](const std::string& directory) {
                   return run_oncelog(directory, arguments);
                 }});
  if (!arguments.is_durable_append()) return all;
  all.insert(all.begin(), {kRawLogName, [&arguments](const std::string& directory) {
                             const std::int64_t bytes = arguments.record_bytes * arguments.records;
                             return run_other(bench::kBaselineProgram,
                                              {"append-threads", "--file", directory + "/../raw",
                                               "--bytes", text("{}", bytes)},
                                              arguments);
                           }});
  for (const bench::PeerEngine& peer : {bench::kRocksDb, bench::kSqlite}) {
    if (const Status present = bench::check_peer(peer); !present.ok()) {
      missing.push_back(present.error().message);
      continue;
    }
    all.push_back(
        {peer.name, [&arguments, engine = std::string(peer.mode)](const std::string& directory) {
           return run_other(
               bench::kPeersProgram,
               {engine, "--dir", directory, "--record-bytes", text("{}", arguments.record_bytes),
                "--records", text("{}", arguments.records)},
               arguments);
         }});
  }
  return all;
}

struct EngineComparison {
  std::vector<std::pair<std::string, RoundFigures>> engines;
  std::vector<std::string> missing;
  std::string kafka_version;

  RoundFigures ratios(const RoundFigures& figures) const {
    return figures.rates_over(engines.front().second);
  }
};

Result<EngineComparison> compare_engines(const CompareArguments& arguments) {
  if (arguments.is_job() && !arguments.kafka_class_path.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--kafka-classpath does not apply to the job workload");
  }
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(arguments.directory, "oncelog-bench"));
  EngineComparison result;
  std::vector<Contender> all = contenders(arguments, result.missing);
  std::unique_ptr<bench::KafkaPeer> kafka;
  if (arguments.kafka_class_path.empty()) {
    if (!arguments.is_job()) result.missing.emplace_back(bench::kKafkaIsMissing);
  } else {
    ONCELOG_TRY_ASSIGN(kafka, bench::KafkaPeer::start(arguments.kafka_class_path, scratch.path(),
                                                      arguments.record_bytes));
    ONCELOG_TRY(warm_up_kafka(*kafka, scratch.path(), arguments));
    result.kafka_version = kafka->version();
    all.push_back({"Kafka", [&](const std::string& directory) {
                     return run_kafka(*kafka, directory, arguments);
                   }});
  }
  const auto run = [&](std::size_t index, std::size_t round) -> Result<RunFigures> {
    const Progress progress(bench::round_label(all[index].name, round, arguments.rounds));
    ONCELOG_TRY_ASSIGN(const TemporaryDirectory own,
                       TemporaryDirectory::make_in(scratch.path(), "run"));
    return all[index].run(own.path());
  };
  ONCELOG_TRY_ASSIGN(const auto runs,
                     bench::run_interleaved<RunFigures>(all.size(), arguments.rounds, run));
  for (std::size_t i = 0; i < all.size(); ++i)
    result.engines.emplace_back(all[i].name, RoundFigures(runs[i]));
  return result;
}

std::string engines_workload(const CompareArguments& arguments) {
  if (arguments.reads()) {
    return text("{} of {} MiB in batches of {} x {} bytes", arguments.workload, arguments.log_mib,
                arguments.records, arguments.record_bytes);
  }
  if (arguments.is_job()) {
    return text("each transaction copies {} x {} bytes of {} MiB and stores its position",
                arguments.records, arguments.record_bytes, arguments.log_mib);
  }
  return text("{} threads, each commits {} x {} bytes {} and waits", arguments.threads,
              arguments.records, arguments.record_bytes,
              arguments.is_durable_append() ? "durably" : "to the page cache");
}

bench::SideRole role_of_engine(const std::string& name) {
  if (name == kRawLogName) return bench::SideRole::kBaseline;
  return name == "oncelog" ? bench::SideRole::kOwn : bench::SideRole::kPeer;
}

bench::Report engines_report(const EngineComparison& result, const CompareArguments& arguments) {
  bench::Report report;
  report.environment = bench::Environment::of_directory(arguments.directory);
  report.options = {{"workload", engines_workload(arguments)},
                    {"oncelog", text("commit strategy: {}", arguments.commit)},
                    {"figures", bench::rounds_caption(arguments.rounds)}};
  if (!result.kafka_version.empty())
    report.options.emplace_back("Kafka version", result.kafka_version);
  const char* const rate = arguments.reads()    ? "MB/s"
                           : arguments.is_job() ? "records/s"
                                                : "commits/s";
  bench::Contest& contest = report.contests.emplace_back(bench::Contest{"", rate});
  bench::Table& table = report.tables.emplace_back();
  table.push_back({"", rate, "of " + result.engines.front().first});
  if (!arguments.reads()) table.front().insert(table.front().end(), {"p50, µs", "p99, µs"});
  for (const auto& [name, figures] : result.engines) {
    contest.sides.push_back({name, role_of_engine(name), figures.sorted(&RunFigures::per_second)});
    table.push_back({name, figures.cell(&RunFigures::per_second, 0),
                     result.ratios(figures).cell(&RunFigures::per_second, 2)});
    if (arguments.reads()) continue;
    const double samples = figures.median_of(&RunFigures::per_second) *
                           static_cast<double>(arguments.run_ms) / 1000 /
                           static_cast<double>(arguments.is_job() ? arguments.records : 1);
    table.back().push_back(figures.latency_cell(&RunFigures::p50_us, bench::kP50, samples));
    table.back().push_back(figures.latency_cell(&RunFigures::p99_us, bench::kP99, samples));
  }
  if (arguments.keys > 0) {
    report.notes.push_back(
        text("each record also raises one of {} counts, which oncelog restores in {} ms",
             arguments.keys, result.engines.front().second.cell(&RunFigures::read_ms, 0)));
  }
  return report;
}

Json engines_json(const EngineComparison& result, const CompareArguments& arguments) {
  Json::Array rows;
  for (const auto& [name, figures] : result.engines) {
    Json& row = rows.emplace_back(Json::object({{"name", name}}));
    figures.add_to(row, arguments.reads() ? "mb_per_second" : "per_second",
                   &RunFigures::per_second);
    result.ratios(figures).add_to(row, arguments.is_durable_append() ? "of_raw_log" : "of_oncelog",
                                  &RunFigures::per_second);
    if (arguments.reads()) continue;
    figures.add_to(row, "p50_us", &RunFigures::p50_us);
    figures.add_to(row, "p99_us", &RunFigures::p99_us);
  }
  Json summary = Json::object({{"command", "compare"},
                               {"workload", arguments.workload},
                               {"commit", arguments.commit},
                               {"threads", arguments.threads},
                               {"record_bytes", arguments.record_bytes},
                               {"records", arguments.records},
                               {"rounds", arguments.rounds},
                               {"engines", std::move(rows)}});
  if (arguments.reads() || arguments.is_job()) summary.set("log_mib", arguments.log_mib);
  if (arguments.keys > 0) {
    summary.set("keys", arguments.keys);
    result.engines.front().second.add_to(summary, "restore_ms", &RunFigures::read_ms);
  }
  if (!result.kafka_version.empty()) summary.set("kafka_version", result.kafka_version);
  return summary;
}

Result<bench::LoadOutput> run_many_logs(const CompareArguments& arguments) {
  if (arguments.threads != 1 || !arguments.kafka_class_path.empty() ||
      arguments.commit != bench::kJournalStrategy) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--threads, --kafka-classpath and --commit do not apply to the many-logs "
                      "workload; see --in-flight and --only");
  }
  const ManyLogsArguments& given = arguments.many_logs;
  if (given.cache_mib && given.cold_read) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--cache-mib would evict pages during --cold-read; use only one of them");
  }
  bench::ManyLogsComparison comparison;
  bench::ManyLogsWork& work = comparison.work;
  work.in_flight = given.in_flight.value_or(work.in_flight);
  work.records = arguments.records;
  work.record_bytes = arguments.record_bytes;
  work.journal_mib = given.journal_mib.value_or(work.journal_mib);
  work.warm_up_mib = given.warm_up_mib.value_or(0);
  work.cache_mib = given.cache_mib.value_or(0);
  work.cold_read = given.cold_read;
  work.extends_run = !arguments.given_run_ms;
  work.run_ms = arguments.given_run_ms.value_or(work.run_ms);
  if (const std::int64_t bytes = work.in_flight * work.batch_bytes(); bytes > 32 << 20) {
    return make_error(
        ErrorCode::kInvalidArgument,
        text("--in-flight {}: {} bytes in flight exceed 32 MiB", work.in_flight, bytes));
  }
  comparison.log_counts = {1, 64, 1024};
  if (given.logs) comparison.log_counts = {*given.logs};
  comparison.rounds = arguments.given_rounds.value_or(comparison.rounds);
  comparison.only = given.only;
  comparison.raft_engine = given.raft_engine;
  comparison.directory = arguments.directory;
  return bench::compare_many_logs(comparison);
}

Result<bench::LoadOutput> run_at_rate(const CompareArguments& arguments, std::int64_t rate) {
  if (!arguments.is_durable_append() || arguments.threads != 1 ||
      arguments.many_logs.any_but_logs() || !arguments.kafka_class_path.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--rate needs the append workload, without --threads, --kafka-classpath or "
                      "any many-logs option except --logs");
  }
  return bench::compare_append_latency(
      {.work = {.partitions = arguments.many_logs.logs.value_or(1),
                .record_bytes = arguments.record_bytes,
                .records = arguments.records,
                .commit = bench::strategy_named(arguments.commit)},
       .times = {rate, arguments.warm_up_ms, arguments.given_run_ms.value_or(5000)},
       .rounds = arguments.given_rounds.value_or(3),
       .directory = arguments.directory});
}

Result<bench::LoadOutput> run_restarts(const CompareArguments& arguments) {
  if (arguments.threads != 1 || arguments.records != 1 || arguments.record_bytes != 1024 ||
      arguments.given_log_mib || arguments.many_logs.any_but_logs() ||
      !arguments.kafka_class_path.empty() || arguments.commit != bench::kJournalStrategy) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the restart workload takes only --logs, --ms, --rounds, --json and --html");
  }
  return bench::compare_restart({.logs = arguments.many_logs.logs.value_or(1024),
                                 .fill_ms = arguments.given_run_ms.value_or(30'000),
                                 .rounds = arguments.given_rounds.value_or(3)});
}

Result<bench::LoadOutput> run_event_streams(const CompareArguments& arguments) {
  if (arguments.threads != 1 || arguments.records != 1 || arguments.given_log_mib ||
      arguments.many_logs.any_but_counts() || !arguments.kafka_class_path.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the event-store workload takes only --logs, --in-flight, --record-bytes, "
                      "--ms, --rounds, --commit, --dir, --json and --html");
  }
  const bench::EventStoreWork defaults;
  return bench::compare_event_store(
      {.work = {.streams = arguments.many_logs.logs.value_or(defaults.streams),
                .callers = arguments.many_logs.in_flight.value_or(defaults.callers),
                .event_bytes = arguments.given_record_bytes.value_or(defaults.event_bytes),
                .run_ms = arguments.given_run_ms.value_or(defaults.run_ms)},
       .commit = arguments.commit,
       .rounds = arguments.given_rounds.value_or(3),
       .directory = arguments.directory});
}

Result<bench::LoadOutput> measure_comparison(CompareArguments& arguments) {
  arguments.record_bytes = arguments.given_record_bytes.value_or(arguments.record_bytes);
  if (arguments.keys > 0 && !arguments.is_job())
    return make_error(ErrorCode::kInvalidArgument, "--keys needs --workload job");
  if (arguments.is_job()) arguments.log_mib = bench::CopyJob().input_mib;
  arguments.log_mib = arguments.given_log_mib.value_or(arguments.log_mib);
  if (arguments.given_log_mib &&
      (arguments.workload.ends_with("append") || arguments.workload == "many-logs"))
    print_error(text("warning: the {} workload ignores --log-mib", arguments.workload));
  if (arguments.rate) return run_at_rate(arguments, *arguments.rate);
  if (arguments.workload == "many-logs") return run_many_logs(arguments);
  if (arguments.workload == "restart") return run_restarts(arguments);
  if (arguments.workload == "event-store") return run_event_streams(arguments);
  if (arguments.many_logs.any()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--logs, --in-flight, --journal-mib, --warm-up-mib, --cache-mib, "
                      "--cold-read, --only and --raft-engine need --workload many-logs");
  }
  arguments.run_ms = arguments.given_run_ms.value_or(arguments.run_ms);
  arguments.rounds = arguments.given_rounds.value_or(arguments.rounds);
  if (!arguments.workload.ends_with("append") && arguments.threads != 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("--threads {}: the {} workload uses one thread", arguments.threads,
                           arguments.workload));
  }
  if (arguments.workload == "fetch-latency") {
    return bench::compare_fetch_latency(
        {.work = {arguments.shape(), arguments.run_ms, bench::strategy_named(arguments.commit)},
         .rounds = arguments.rounds,
         .kafka_class_path = arguments.kafka_class_path,
         .warm_up_ms = arguments.warm_up_ms,
         .directory = arguments.directory});
  }
  ONCELOG_TRY_ASSIGN(const EngineComparison result, compare_engines(arguments));
  bench::LoadOutput output{engines_report(result, arguments), engines_json(result, arguments)};
  output.add_missing(result.missing);
  return output;
}

int run_compare(CompareArguments& arguments) {
  Result<bench::LoadOutput> output = measure_comparison(arguments);
  if (!output.ok()) return fail(output.error());
  bench::Report& report = output->report;
  report.title = text("oncelog bench compare --workload {}", arguments.workload);
  const int code = bench::give_report(*output, arguments.output);
  return report.error.empty() ? code : fail(make_error(ErrorCode::kIo, report.error));
}

constexpr const char* kCompareDescription =
    "Compare oncelog with a raw log, RocksDB, SQLite, raft-engine and Kafka's log.\n"
    "The raw log has no format, checksum or index and shows the limit of the disk.\n"
    "RocksDB (synced writes) and SQLite (WAL, synchronous=FULL) run if their libraries\n"
    "are installed. Kafka (flush.messages=1 for durable appends) runs\n"
    "with --kafka-classpath. Runs are interleaved, and each median has its range.\n"
    "The report begins with the winner of oncelog and its best opponent.\n"
    "A ratio is the median of the ratios within each round.\n"
    "The many-logs workload makes durable appends to random logs from one event loop.\n"
    "It runs both commit strategies, one bare journal write and flush per group (the\n"
    "limit), and RocksDB and raft-engine with one synced write batch per group.\n"
    "The job workload copies records exactly once with a Consumer and a Producer, and\n"
    "between two tables of SQLite.\n"
    "The fetch-latency workload times tailing, cached, cold and read_committed fetches\n"
    "on oncelog, RocksDB and Kafka.\n"
    "The event-store workload has a stream per user on oncelog and RocksDB. It times new\n"
    "streams, conditional and atomic appends, reads of the last events and trims, and\n"
    "verifies the results. Lower --logs, --ms or --rounds to shorten it.\n"
    "Each stream needs a descriptor, so `ulimit -Hn` must exceed --logs by 256.\n"
    "The restart workload times the start of oncelog and RocksDB after a power loss. It\n"
    "mounts its own simulated cloud volume instead of using --dir, and requires root.";

}  // namespace

void add_bench_compare(Command& bench) {
  const auto arguments = std::make_shared<CompareArguments>();
  ManyLogsArguments& many_logs = arguments->many_logs;
  Command command = bench.add("compare", kCompareDescription,
                              "oncelog bench compare --threads 64 --dir /var/tmp");
  bench::add_commit_option(command, arguments->commit);
  command
      .choice(
          "--workload", arguments->workload,
          {"append", "buffered-append", "fetch", "recovery", "many-logs", "job", "fetch-latency",
           "restart", "event-store"},
          "append, many-logs, job and event-store are durable; buffered-append, fetch and recovery "
          "run only on oncelog and Kafka")
      .text("--kafka-classpath", arguments->kafka_class_path,
            "Java class path with Kafka 4.4, such as '/opt/kafka/libs/*'; needs a JDK")
      .seconds("--warm-up", arguments->warm_up_ms,
               "minimum seconds of warm-up for Kafka's JVM, which lasts until its rate is steady; "
               "0: none. With --rate: the warm-up of each run",
               0, 3'600'000)
      .number(
          "--log-mib", arguments->given_log_mib,
          "size of the log to fetch or recover (default 256), or of the job's input (default 8)", 1,
          1000)
      .number("--rate", arguments->rate,
              "appends per second: compare latency with the bare device, and peers tuned for it", 1,
              10'000'000)
      .number("--threads", arguments->threads, "committing threads", 1, 1024)
      .number("--record-bytes", arguments->given_record_bytes,
              "size of each record value (default 1024; event-store: 100)", 1, 1 << 20)
      .number("--records", arguments->records, "records per commit", 1, 10'000)
      .number("--keys", arguments->keys, "job: also keep counts for this many keys", 0, 10'000'000)
      .number(
          "--ms", arguments->given_run_ms,
          "milliseconds per run (default 1000; --rate: 5000; many-logs: 2000, repeated until "
          "oncelog has appended twice its journal's size), of appends before a restart (30000), "
          "or of each event-store operation except create (1500)",
          10, 3'600'000)
      .number("--rounds", arguments->given_rounds,
              "runs per engine (default 5; many-logs, restart, event-store and --rate: 3)", 1, 1000)
      .number("--logs", many_logs.logs,
              "many-logs: number of logs (default: 1, 64 and 1024; with --rate: 1; restart: 1024; "
              "event-store: 10000 streams)",
              1, 100'000)
      .number("--in-flight", many_logs.in_flight,
              "many-logs: concurrent appends (default 64); event-store: callers (50)", 1, 4096)
      .number("--journal-mib", many_logs.journal_mib,
              "many-logs: size of the journal, and of the peers' memtables and files (default 0: "
              "automatic for oncelog, 64 for the peers)",
              0, 4096)
      .number("--warm-up-mib", many_logs.warm_up_mib,
              "many-logs: data that each engine appends first, in place of its own warm-up", 1,
              1 << 20)
      .number("--cache-mib", many_logs.cache_mib,
              "many-logs: evict all but this much of each contender's newest data from the page "
              "cache, so that pages are reused as in a full cache (default: evict nothing)",
              1, 1 << 20)
      .flag("--cold-read", many_logs.cold_read,
            "many-logs: after each engine's run, time the read of up to 128 whole, uncached logs, "
            "and that of the first by itself")
      .text("--only", many_logs.only,
            "many-logs: contenders to run, of limit,journal,per-log,rocksdb,raft-engine,two-copy")
      .text("--raft-engine", many_logs.raft_engine,
            "many-logs: path of oncelog-raft-engine (default: next to oncelog, or in PATH)")
      .text("--dir", arguments->directory, "directory for temporary files, on the disk to measure")
      .flag("--json", arguments->output.json, "print a JSON object")
      .text("--html", arguments->output.html_path,
            "write an HTML report with a chart of each figure")
      .action([arguments] { return run_compare(*arguments); });
}

}  // namespace oncelog::tools
