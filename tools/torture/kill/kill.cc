// Each worker process runs one seed after the other and reports to the parent.
#include "tools/torture/kill/kill.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>
#include <variant>

#include "tools/torture/check/history_writer.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/harness/seed_sequence.h"
#include "tools/torture/kill/descriptors.h"
#include "tools/torture/kill/txn_process.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kProcessesMin = 10;
constexpr std::uint64_t kProcessesSpread = 40;
/// Every third seed runs transactions with a coordinator.
constexpr std::uint64_t kTxnEvery = 3;
constexpr int kTxnSteps = 200;
constexpr std::uint64_t kTxnCrashPercent = 12;

/// The whole tally of a worker so far, or one failure.
using WorkerMessage = std::variant<KillTally, Failure>;

/// The checks assume that writes succeed, so a seed that fails on such a disk shows nothing.
bool is_nearly_full(const std::string& directory) {
  constexpr std::uintmax_t kSeedBytesMax = 64 << 20;
  std::error_code error;
  return fs::space(directory, error).available < kSeedBytesMax;
}

/// Runs in a process of its own.
class Worker {
 public:
  Worker(const KillOptions& options, std::uint32_t number, const Channel& parent)
      : options_(options),
        seeds_(options.first + number, options.last, options.seconds, options.workers),
        parent_(parent) {}

  int run() {
    const std::size_t descriptors = open_descriptors();
    while (const std::optional<std::uint64_t> next = seeds_.next()) {
      if (has_failed_ && is_nearly_full(options_.directory)) break;
      const std::uint64_t seed = *next;
      if (seed % kTxnEvery == 0 && !options_.filter) {
        run_coordinator_seed(seed);
      } else {
        run_log_seed(seed);
      }
      if (const std::size_t now = open_descriptors(); now != descriptors) {
        ++tally_.violations;
        fail(seed, 0,
             {Invariant::kLeak, 0,
              std::to_string(now) + " descriptors, not " + std::to_string(descriptors)},
             "the parent");
        return 1;
      }
    }
    report();
    return 0;
  }

 private:
  std::optional<std::string> make_folder(std::uint64_t seed) {
    std::string directory = options_.directory + "/seed-" + std::to_string(seed);
    std::error_code error;
    fs::create_directory(directory, error);
    if (!error) return directory;
    fail(seed, 0, {Invariant::kDoesNotOpen, 0, directory + ": " + error.message()}, "no folder");
    return std::nullopt;
  }

  void run_log_seed(std::uint64_t seed) {
    const std::optional<std::string> folder = make_folder(seed);
    if (!folder) return;
    const std::string& directory = *folder;
    KillRun run(seed, directory, tally_, options_.filter);
    const std::uint64_t processes = kProcessesMin + sim::Random(seed).below(kProcessesSpread);
    bool held = true;
    std::uint64_t generation = 0;
    while (held && generation < processes && !seeds_.is_out_of_time()) {
      ++generation;
      held = run.run_next_process();
      report();
    }
    tally_.checks.add(run.response_checks());
    if (held) {
      std::error_code error;
      fs::remove_all(directory, error);
      return;
    }
    run.write_trace(directory + "/trace");
    run.write_history(kill_history_path(options_.directory, seed));
    for (const Failure& failure : run.violations())
      fail(seed, failure.state, failure.violation, failure.how + "; kept in " + directory);
  }

  void run_coordinator_seed(std::uint64_t seed) {
    const std::optional<std::string> folder = make_folder(seed);
    if (!folder) return;
    std::vector<std::string> lines;
    TxnRunOptions options;
    options.seed = seed;
    options.steps = kTxnSteps;
    options.crash_percent = kTxnCrashPercent;
    std::ostringstream json_lines;
    HistoryWriter exported(json_lines, "kill", seed);
    options.trace = [&](const std::string& line) {
      lines.push_back(line);
      exported.note(line);
    };
    TxnHistory history([&exported](const TxnEvent& event) { write_txn_event(exported, event); });
    TxnRunResult result;
    {
      TxnProcess process(seed, *folder + "/data");
      result = run_txns(options, process, history);
    }
    ++tally_.txn_directories;
    tally_.txn_kills += result.crashes;
    if (commit_strategy_of(seed) == CommitStrategy::kSharedJournal)
      tally_.txn_journal_kills += result.crashes;
    tally_.transactions += result.transactions;
    tally_.checks.add(result.checks);
    tally_.violations += result.violations.size();
    report();
    if (result.violations.empty()) {
      std::error_code error;
      fs::remove_all(*folder, error);
      return;
    }
    std::ofstream trace(*folder + "/trace");
    for (const std::string& line : lines)
      trace << line << '\n';
    for (const Failure& failure : result.violations) {
      exported.violation(failure.violation, "kept in " + *folder);
      fail(seed, result.crashes, failure.violation, "kept in " + *folder);
    }
    std::ofstream(kill_history_path(options_.directory, seed)) << json_lines.str();
  }

  void send(const WorkerMessage& message) const {
    if (!parent_.send(message)) ::_exit(1);
  }
  void report() const { send(tally_); }
  void fail(std::uint64_t seed, std::uint64_t generation, const Violation& violation,
            const std::string& how) {
    has_failed_ = true;
    report();
    send(Failure{seed, generation, how, violation});
  }

  const KillOptions& options_;
  SeedSequence seeds_;
  const Channel& parent_;
  KillTally tally_;
  bool has_failed_ = false;
};

KillTally sum(const std::vector<KillTally>& tallies) {
  KillTally all;
  for (const KillTally& tally : tallies)
    all.add(tally);
  return all;
}

}  // namespace

std::string kill_history_path(const std::string& directory, std::uint64_t seed) {
  return directory + "/seed-" + std::to_string(seed) + "/history.jsonl";
}

Result<KillResult> run_kills(const KillOptions& options) {
  Stopwatch stopwatch;
  WorkerPool workers;
  for (std::uint32_t number = 0; number < options.workers; ++number) {
    ONCELOG_TRY(workers.start(
        number, [&](const Channel& parent) { return Worker(options, number, parent).run(); }));
  }
  KillResult result;
  std::vector<KillTally> tallies(options.workers);
  bool has_died = false;
  bool has_had_space = false;  // at some failure
  const auto on_message = [&](std::size_t worker, WorkerMessage& message) {
    if (auto* const failure = std::get_if<Failure>(&message)) {
      result.failures.push_back(std::move(*failure));
      has_had_space = has_had_space || !is_nearly_full(options.directory);
    } else {
      tallies[worker] = std::get<KillTally>(message);
    }
  };
  while (!workers.empty()) {
    workers.poll<WorkerMessage>(
        on_message, [&](std::size_t, ExitStatus status) { has_died = has_died || !status.ok(); });
    if (options.progress && stopwatch.is_progress_due())
      options.progress(sum(tallies), stopwatch.seconds());
  }
  if (has_died && result.failures.empty())
    return make_error(ErrorCode::kIo, "a worker process exited unexpectedly");
  if (!result.failures.empty() && !has_had_space) {
    const Failure& first = result.failures.front();
    return make_error(ErrorCode::kDiskFull, "the disk has less than 64 MiB free, and seed " +
                                                std::to_string(first.seed) +
                                                " failed: " + first.violation.what)
        .at(options.directory);
  }
  result.tally = sum(tallies);
  result.seconds = stopwatch.seconds();
  return result;
}

}  // namespace oncelog::torture
