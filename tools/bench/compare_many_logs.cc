// Compares durable appends to many logs: the disk's limit, both commit strategies and the peers.
#include "tools/bench/compare_many_logs.h"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <sstream>
#include <utility>

#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/rounds.h"
#include "tools/bench/peers/group_peers.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/round_figures.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr const char* kLimitId = "limit";
constexpr const char* kTwoCopyId = "two-copy";
constexpr const char* kRaftEngineId = "raft-engine";

/// A contender by whose rate the others' are divided.
struct RatioBase {
  const char* id;
  const char* column;
  const char* key;
};
constexpr std::array kRatioBases{RatioBase{kLimitId, "of limit", "of_limit"},
                                 RatioBase{kTwoCopyId, "of two-copy", "of_two_copy"},
                                 RatioBase{kRocksDb.mode, "of RocksDB", "of_rocksdb"},
                                 RatioBase{kRaftEngineId, "of raft-engine", "of_raft_engine"}};

struct ManyLogsContender {
  std::string id;  ///< as in --only
  std::string name;
  std::function<Result<ManyLogsRun>(const std::string& parent, const ManyLogsWork&)> run;
  Status support = {};
};

struct ContenderChoice {
  std::vector<ManyLogsContender> running;
  std::vector<std::string> missing;
};

/// A contender's rounds, with the smallest of each of their other figures.
struct ContenderRow {
  std::string id;
  std::string name;
  RoundFigures figures;
  std::int64_t journal_bytes = 0;
  double journal_laps = 0;
  double journals_appended = 0;
  std::int64_t journal_final_bytes = 0;
  std::int64_t run_ms = 0;  ///< only oncelog's

  double per_second() const { return figures.median_of(&RunFigures::per_second); }
  bool has_cold_read() const { return figures.median_of(&RunFigures::read_ms) > 0; }
};

Result<ManyLogsRun> as_run(const Result<RunFigures>& figures) {
  ONCELOG_TRY(figures.status());
  return ManyLogsRun{.figures = *figures};
}

ManyLogsContender oncelog_with(const char* strategy) {
  return {strategy, text("oncelog, {}", strategy),
          [strategy](const std::string& parent, const ManyLogsWork& work) {
            return append_to_many_logs(parent, work, strategy_named(strategy));
          }};
}

std::vector<ManyLogsContender> all_contenders(const Result<std::string>& raft_engine) {
  return {
      {kLimitId, "limit",
       [](const std::string& parent, const ManyLogsWork& work) {
         return as_run(run_journal_limit(parent, work));
       }},
      oncelog_with(kJournalStrategy),
      oncelog_with(kPerLogStrategy),
      {kRocksDb.mode, kRocksDb.name,
       [](const std::string& parent, const ManyLogsWork& work) {
         return as_run(run_rocksdb_groups(parent, work));
       },
       check_peer(kRocksDb)},
      {kRaftEngineId, "raft-engine",
       [raft_engine](const std::string& parent, const ManyLogsWork& work) {
         return as_run(run_raft_engine(*raft_engine, parent, work));
       },
       raft_engine.status()},
      {kTwoCopyId, "two-copy baseline", [](const std::string& parent, const ManyLogsWork& work) {
         return as_run(run_two_copy(parent, work));
       }}};
}

/// A peer that is not installed is skipped, unless an option names it.
Result<ContenderChoice> choose_contenders(const ManyLogsComparison& comparison) {
  const Result<std::string> raft_engine = find_raft_engine(comparison.raft_engine);
  if (!comparison.raft_engine.empty()) ONCELOG_TRY(raft_engine.status());
  const std::vector<ManyLogsContender> all = all_contenders(raft_engine);
  ContenderChoice choice;
  if (comparison.only.empty()) {
    for (const ManyLogsContender& contender : all) {
      if (contender.support.ok()) {
        choice.running.push_back(contender);
      } else {
        choice.missing.push_back(contender.support.error().message);
      }
    }
    return choice;
  }
  std::istringstream ids(comparison.only);
  for (std::string id; std::getline(ids, id, ',');) {
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const auto& known) { return known.id == id; });
    if (found == all.end()) {
      return make_error(ErrorCode::kInvalidArgument,
                        text("--only: unknown contender '{}'; expected limit, journal, per-log, "
                             "rocksdb, raft-engine or two-copy",
                             id));
    }
    ONCELOG_TRY(found->support);
    choice.running.push_back(*found);
  }
  return choice;
}

ContenderRow summarize_runs(const ManyLogsContender& contender,
                            const std::vector<ManyLogsRun>& runs) {
  std::vector<RunFigures> figures;
  figures.reserve(runs.size());
  for (const ManyLogsRun& run : runs)
    figures.push_back(run.figures);
  const auto smallest = [&](auto member) { return std::ranges::min(runs, {}, member).*member; };
  return {contender.id,
          contender.name,
          RoundFigures(std::move(figures)),
          smallest(&ManyLogsRun::journal_bytes),
          smallest(&ManyLogsRun::journal_laps),
          smallest(&ManyLogsRun::journals_appended),
          smallest(&ManyLogsRun::journal_final_bytes),
          smallest(&ManyLogsRun::run_ms)};
}

Result<std::vector<ContenderRow>> run_contenders(const std::vector<ManyLogsContender>& contenders,
                                                 const std::string& scratch,
                                                 const ManyLogsWork& work, std::int64_t rounds) {
  const auto run = [&](std::size_t index, std::size_t round) {
    const Progress progress(round_label(
        text("{}, {}", count_text(work.logs, "log"), contenders[index].name), round, rounds));
    return contenders[index].run(scratch, work);
  };
  ONCELOG_TRY_ASSIGN(const auto runs, run_interleaved<ManyLogsRun>(contenders.size(), rounds, run));
  std::vector<ContenderRow> rows;
  rows.reserve(contenders.size());
  for (std::size_t i = 0; i < contenders.size(); ++i)
    rows.push_back(summarize_runs(contenders[i], runs[i]));
  return rows;
}

/// The rates of `row` over those of the contender `id`, if that ran.
std::optional<RoundFigures> ratios_to(const ContenderRow& row,
                                      const std::vector<ContenderRow>& rows, std::string_view id) {
  const auto base = std::ranges::find(rows, id, &ContenderRow::id);
  if (base == rows.end()) return std::nullopt;
  return row.figures.rates_over(base->figures);
}

/// The reasons why the journal's figures may not be those of its steady state.
std::vector<std::string> journal_warnings(const std::vector<ContenderRow>& rows,
                                          const ManyLogsWork& work) {
  std::vector<std::string> warnings;
  for (const ContenderRow& row : rows) {
    if (row.id != kJournalStrategy) continue;
    if (row.journal_bytes < work.journal_mib << 20) {
      warnings.push_back(text("the warm-up grew the journal to only {} of {} MiB",
                              row.journal_bytes >> 20, work.journal_mib));
    }
    // At most one journal of writes is deferred, however many appends have bypassed it.
    if (std::max(row.journal_laps, row.journals_appended) < kJournalLapsMin) {
      warnings.push_back(text(
          "a run covered only {:.1f} laps of the journal, so deferred work may be missing; raise "
          "or omit --ms",
          row.journal_laps));
    }
  }
  return warnings;
}

SideRole role_of(const ContenderRow& row) {
  if (row.id == kLimitId || row.id == kTwoCopyId) return SideRole::kBaseline;
  return row.id == kJournalStrategy || row.id == kPerLogStrategy ? SideRole::kOwn : SideRole::kPeer;
}

void add_cold_reads(Report& report, const std::vector<ContenderRow>& rows,
                    const std::string& logs_text) {
  Table table;
  Contest contest{logs_text, "MB/s of a cold read"};
  table.push_back({"cold read", "ms", "bytes", "bytes from the device"});
  for (const ContenderRow& row : rows) {
    if (!row.has_cold_read()) continue;
    const RoundFigures& figures = row.figures;
    table.push_back({row.name + ", first log", figures.cell(&RunFigures::read_ms, 1),
                     figures.cell(&RunFigures::read_bytes, 0),
                     figures.cell(&RunFigures::read_device_bytes, 0)});
    contest.sides.push_back(
        {row.name, role_of(row),
         figures.quotients(&RunFigures::cold_bytes, &RunFigures::cold_ms, 1e-3)});
    const double logs = figures.median_of(&RunFigures::cold_logs);
    if (logs < 2) continue;
    table.push_back({text("{}, {:.0f} logs", row.name, logs), figures.cell(&RunFigures::cold_ms, 1),
                     figures.cell(&RunFigures::cold_bytes, 0),
                     figures.cell(&RunFigures::cold_device_bytes, 0)});
  }
  if (table.size() == 1) return;
  report.tables.push_back(std::move(table));
  report.contests.push_back(std::move(contest));
}

void add_ratios(Report& report, const std::vector<ContenderRow>& rows) {
  Table table(rows.size() + 1);
  table.front().emplace_back("rate in the same round");
  for (std::size_t i = 0; i < rows.size(); ++i) {
    table[i + 1].push_back(rows[i].name);
    for (const RatioBase& base : kRatioBases) {
      const std::optional<RoundFigures> ratios = ratios_to(rows[i], rows, base.id);
      if (!ratios) continue;
      if (i == 0) table.front().emplace_back(base.column);
      table[i + 1].push_back(rows[i].id == base.id ? "1"
                                                   : ratios->cell(&RunFigures::per_second, 2));
    }
  }
  if (rows.size() > 1 && table.front().size() > 1) report.tables.push_back(std::move(table));
}

void add_contenders(Report& report, const std::vector<ContenderRow>& rows,
                    const ManyLogsWork& work) {
  const std::string logs = count_text(work.logs, "log");
  Contest& contest = report.contests.emplace_back(Contest{logs, "appends/s"});
  Table& table = report.tables.emplace_back();
  table.push_back({logs, "appends/s", "p50, µs", "p99, µs", "CPU, µs", "laps"});
  for (const ContenderRow& row : rows) {
    const RoundFigures& figures = row.figures;
    const double samples =
        row.per_second() * static_cast<double>(std::max(row.run_ms, work.run_ms)) / 1000;
    table.push_back({row.name, figures.cell(&RunFigures::per_second, 0),
                     figures.latency_cell(&RunFigures::p50_us, kP50, samples),
                     figures.latency_cell(&RunFigures::p99_us, kP99, samples),
                     figures.cell(&RunFigures::cpu_us, 2)});
    contest.sides.push_back({row.name, role_of(row), figures.sorted(&RunFigures::per_second)});
    if (row.id != kJournalStrategy) continue;
    table.back().push_back(text("{:.1f}", row.journal_laps));
    report.notes.push_back(text(
        "{}: the journal had at least {} MiB after the warm-up, and {} MiB after {} ms or more",
        logs, row.journal_bytes >> 20, row.journal_final_bytes >> 20, row.run_ms));
  }
  add_ratios(report, rows);
  add_cold_reads(report, rows, logs);
  for (const std::string& warning : journal_warnings(rows, work))
    report.environment.warnings.push_back(text("{}: {}", logs, warning));
}

Json contenders_json(const std::vector<ContenderRow>& rows, const ManyLogsWork& work) {
  Json::Array engines;
  for (const ContenderRow& row : rows) {
    const RoundFigures& figures = row.figures;
    Json& engine = engines.emplace_back(Json::object({{"name", row.name}}));
    figures.add_to(engine, "per_second", &RunFigures::per_second);
    for (const RatioBase& base : kRatioBases) {
      if (const std::optional<RoundFigures> ratios = ratios_to(row, rows, base.id)) {
        ratios->add_to(engine, base.key, &RunFigures::per_second);
      } else {
        engine.set(base.key, Json());
      }
    }
    figures.add_to(engine, "p50_us", &RunFigures::p50_us);
    figures.add_to(engine, "p99_us", &RunFigures::p99_us);
    figures.add_to(engine, "cpu_us", &RunFigures::cpu_us);
    if (row.has_cold_read()) {
      engine.set("cold_logs", static_cast<std::int64_t>(figures.median_of(&RunFigures::cold_logs)));
      figures.add_to(engine, "cold_ms", &RunFigures::cold_ms);
      figures.add_to(engine, "cold_bytes", &RunFigures::cold_bytes);
      figures.add_to(engine, "cold_device_bytes", &RunFigures::cold_device_bytes);
    }
    if (row.id == kJournalStrategy || row.id == kPerLogStrategy) engine.set("commit", row.id);
    if (row.id != kJournalStrategy) continue;
    engine.set("journal_bytes", row.journal_bytes);
    engine.set("journal_final_bytes", row.journal_final_bytes);
    engine.set("journal_laps", row.journal_laps);
    engine.set("journals_appended", row.journals_appended);
    engine.set("run_ms", row.run_ms);
  }
  return Json::object({{"logs", work.logs},
                       {"engines", std::move(engines)},
                       {"warnings", Json::array_of(journal_warnings(rows, work))}});
}

Facts many_logs_method(const ManyLogsWork& work, std::int64_t rounds) {
  return {
      {"workload", text("durable appends of {} x {} bytes to random logs, {} in flight",
                        work.records, work.record_bytes, work.in_flight)},
      {"journal", work.journal_mib > 0 ? text("{} MiB", work.journal_mib) : "automatic size"},
      {"page cache",
       work.cache_mib > 0
           ? text("reused pages; all but the newest {} MiB are evicted", work.cache_mib)
           : "new pages; the benchmark evicts none"},
      {"figures",
       text("{} of {} ms{}; CPU time is per append", rounds_caption(rounds), work.run_ms,
            work.extends_run ? ", or until oncelog has appended twice its journal's size" : "")}};
}

}  // namespace

Result<LoadOutput> compare_many_logs(const ManyLogsComparison& comparison) {
  ONCELOG_TRY_ASSIGN(const ContenderChoice choice, choose_contenders(comparison));
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory scratch,
                     TemporaryDirectory::make_in(comparison.directory, "oncelog-bench"));
  ManyLogsWork work = comparison.work;
  LoadOutput output;
  output.report.environment = Environment::of_directory(comparison.directory);
  output.report.options = many_logs_method(work, comparison.rounds);
  Json::Array results;
  for (const std::int64_t logs : comparison.log_counts) {
    work.logs = logs;
    const Result<std::vector<ContenderRow>> rows =
        run_contenders(choice.running, scratch.path(), work, comparison.rounds);
    if (!rows.ok()) {
      if (results.empty()) return rows.error();
      output.report.error =
          text("it ended at {}: {}", count_text(logs, "log"), to_string(rows.error()));
      break;
    }
    add_contenders(output.report, *rows, work);
    results.push_back(contenders_json(*rows, work));
  }
  output.summary = Json::object({{"command", "compare"},
                                 {"workload", "many-logs"},
                                 {"in_flight", work.in_flight},
                                 {"record_bytes", work.record_bytes},
                                 {"records", work.records},
                                 {"journal_mib", work.journal_mib},
                                 {"warm_up_mib", work.warm_up_mib},
                                 {"cache_mib", work.cache_mib},
                                 {"pages", work.cache_mib > 0 ? "reused" : "new"},
                                 {"run_ms", work.run_ms},
                                 {"rounds", comparison.rounds},
                                 {"results", std::move(results)}});
  output.add_missing(choice.missing);
  return output;
}

}  // namespace oncelog::tools::bench
