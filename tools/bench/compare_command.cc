// `oncelog bench compare`: the same durable commits by a raw log, oncelog, RocksDB and SQLite.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/append_load.h"
#include "tools/bench/baseline.h"
#include "tools/bench/commands.h"
#include "tools/bench/target.h"
#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::string_view kPeersProgram = "oncelog-peers";

struct CompareArguments {
  std::int64_t threads = 1;
  std::int64_t record_bytes = 1024;
  std::int64_t records = 1;
  std::int64_t run_ms = 1000;
  std::int64_t rounds = 5;
  std::string directory = ".";
  bool json = false;
};

/// Of one run, or the medians of several.
struct CommitFigures {
  double per_second = 0;
  double p50_us = 0;
  double p99_us = 0;
};

struct Contender {
  std::string name;
  std::function<Result<CommitFigures>(const std::string& directory)> run;
  std::vector<CommitFigures> runs;
};

Result<CommitFigures> run_other(std::string_view program, std::vector<std::string> mode,
                                const CompareArguments& arguments) {
  mode.insert(mode.end(),
              {"--threads", text("{}", arguments.threads), "--ms", text("{}", arguments.run_ms)});
  ONCELOG_TRY_ASSIGN(const Json answer, bench::run_program(program, mode));
  return CommitFigures{bench::number_in(answer, "per_second"), bench::number_in(answer, "p50_us"),
                       bench::number_in(answer, "p99_us")};
}

Result<CommitFigures> run_oncelog(const std::string& directory, const CompareArguments& arguments) {
  const bench::AppendWork work{.record_bytes = arguments.record_bytes,
                               .records = arguments.records};
  ONCELOG_TRY_ASSIGN(bench::ScratchStore scratch, bench::ScratchStore::open(directory, work));
  bench::Load load(bench::real_clock(), {.run_ms = arguments.run_ms});
  const bench::LoadResult result = run_appends(load, scratch, work, {.callers = arguments.threads});
  ONCELOG_TRY(result.status);
  ONCELOG_TRY(scratch.close());
  const auto micros = [&](double part) {
    return static_cast<double>(result.latency.quantile(part)) / 1000;
  };
  return CommitFigures{result.per_second(), micros(0.5), micros(0.99)};
}

/// Those that can run here; the peers are not required.
std::vector<Contender> contenders(const CompareArguments& arguments,
                                  std::vector<std::string>& missing) {
  std::vector<Contender> all;
  all.push_back({"raw log",
                 [&arguments](const std::string& directory) {
                   const std::int64_t bytes = arguments.record_bytes * arguments.records;
                   return run_other(bench::kBaselineProgram,
                                    {"append-threads", "--file", directory + "/../raw", "--bytes",
                                     text("{}", bytes)},
                                    arguments);
                 },
                 {}});
  all.push_back(
      {"oncelog",
       [&arguments](const std::string& directory) { return run_oncelog(directory, arguments); },
       {}});
  const Result<Json> engines = bench::run_program(kPeersProgram, {"engines"});
  for (const auto& [name, engine, package] : {std::tuple("RocksDB", "rocksdb", "librocksdb-dev"),
                                              std::tuple("SQLite", "sqlite", "libsqlite3-dev")}) {
    if (!engines.ok() || !(*engines)[engine].as_bool()) {
      missing.push_back(
          text("{} is not measured: {} was not built with it ({})", name, kPeersProgram, package));
      continue;
    }
    all.push_back({name,
                   [&arguments, engine = std::string(engine)](const std::string& directory) {
                     return run_other(kPeersProgram,
                                      {engine, "--dir", directory, "--record-bytes",
                                       text("{}", arguments.record_bytes), "--records",
                                       text("{}", arguments.records)},
                                      arguments);
                   },
                   {}});
  }
  return all;
}

CommitFigures medians(const std::vector<CommitFigures>& runs) {
  const auto of = [&](double CommitFigures::*figure) {
    std::vector<double> values;
    for (const CommitFigures& run : runs)
      values.push_back(run.*figure);
    return bench::median(std::move(values));
  };
  return {of(&CommitFigures::per_second), of(&CommitFigures::p50_us), of(&CommitFigures::p99_us)};
}

/// Each round runs all of them, beginning with another one.
Status run_rounds(std::vector<Contender>& all, const CompareArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(arguments.directory, "oncelog-bench"));
  for (std::size_t round = 0; round < static_cast<std::size_t>(arguments.rounds); ++round) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      Contender& contender = all[(round + i) % all.size()];
      ONCELOG_TRY_ASSIGN(const TemporaryDirectory own,
                         TemporaryDirectory::make_in(scratch.path(), "run"));
      ONCELOG_TRY_ASSIGN(const CommitFigures figures, contender.run(own.path()));
      contender.runs.push_back(figures);
    }
  }
  return {};
}

int run_compare(const CompareArguments& arguments) {
  std::vector<std::string> missing;
  std::vector<Contender> all = contenders(arguments, missing);
  if (const Status ran = run_rounds(all, arguments); !ran.ok()) return fail(ran.error());
  const double raw = medians(all.front().runs).per_second;
  Json::Array rows;
  if (!arguments.json) {
    print_line("{} threads, each commits {} x {} bytes durably and waits; medians of {} runs\n",
               arguments.threads, arguments.records, arguments.record_bytes, arguments.rounds);
    print_line("{:<10} {:>12} {:>12} {:>10} {:>10}", "", "commits/s", "of raw log", "50 %, µs",
               "99 %, µs");
  }
  for (const Contender& contender : all) {
    const CommitFigures figures = medians(contender.runs);
    const double ratio = raw > 0 ? figures.per_second / raw : 0;
    if (!arguments.json) {
      print_line("{:<10} {:>12.0f} {:>12.2f} {:>10.1f} {:>10.1f}", contender.name,
                 figures.per_second, ratio, figures.p50_us, figures.p99_us);
    }
    rows.push_back(Json::object({{"name", contender.name},
                                 {"per_second", figures.per_second},
                                 {"of_raw_log", ratio},
                                 {"p50_us", figures.p50_us},
                                 {"p99_us", figures.p99_us}}));
  }
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"command", "compare"},
                                           {"threads", arguments.threads},
                                           {"record_bytes", arguments.record_bytes},
                                           {"records", arguments.records},
                                           {"rounds", arguments.rounds},
                                           {"engines", std::move(rows)},
                                           {"missing", Json::array_of(missing)}})));
  } else {
    for (const std::string& line : missing)
      print_line("{}", line);
  }
  return kExitFine;
}

}  // namespace

void add_bench_compare(Command& bench) {
  const auto arguments = std::make_shared<CompareArguments>();
  bench
      .add("compare",
           "Compare durable commits with a raw log, RocksDB and SQLite.\n"
           "The raw log has no format, checksum or index and shows the limit of the disk.\n"
           "RocksDB (synced writes) and SQLite (WAL, synchronous=FULL) run if their libraries\n"
           "were installed at build time. Runs are interleaved.",
           "oncelog bench compare --threads 64 --dir /var/tmp")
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
