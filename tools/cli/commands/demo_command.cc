// `oncelog demo`: kills a transactional writer, recovers, and checks that nothing was lost.
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include <poll.h>

#include "oncelog/io.h"

#include "tools/cli/demo/check.h"
#include "tools/cli/demo/workload.h"
#include "tools/common/child_process.h"
#include "tools/common/commands.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/links.h"
#include "tools/common/process/open_when_free.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using demo::AckHistory;
using demo::CheckResult;
using SteadyClock = std::chrono::steady_clock;

constexpr int kReportDescriptor = 3;

struct DemoArguments {
  std::string directory;
  std::int64_t seconds = 5;
  std::string commit;
  bool json = false;
};

/// The hidden command that is the writing process.
const char* writer_command(CommitStrategy commit) {
  return commit == CommitStrategy::kSharedJournal ? "demo-writer" : "demo-writer-per-log";
}

/// The process that writes, and the acknowledgements that it reports.
class Writer {
 public:
  explicit Writer(const std::string& directory) : directory_(directory) {}
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;
  ~Writer() {
    kill();
    if (reports_ >= 0) ::close(reports_);
  }

  Status start(CommitStrategy commit) {
    const auto become_writer = [this, commit](int descriptor) {
      return exec_own_command(writer_command(commit), directory_.c_str(), descriptor,
                              kReportDescriptor);
    };
    ONCELOG_TRY_ASSIGN(const PipedChild child,
                       start_piped_child(ChildLifetime::kDiesWithParent, become_writer));
    child_ = child.pid;
    reports_ = child.read_end;
    return {};
  }

  /// Collects reports until `deadline` or the process exits. Returns whether it still runs.
  bool collect_until(SteadyClock::time_point deadline, AckHistory& history) {
    while (true) {
      const auto left =
          std::chrono::duration_cast<std::chrono::milliseconds>(deadline - SteadyClock::now())
              .count();
      if (left <= 0) return true;
      pollfd ready{reports_, POLLIN, 0};
      if (::poll(&ready, 1, static_cast<int>(left)) <= 0) continue;
      if (!read_some(history)) return false;
    }
  }

  /// On a slow machine the deadline can pass before the workload has done everything once.
  bool collect_until_covered(AckHistory& history) {
    const auto give_up = SteadyClock::now() + std::chrono::minutes(2);
    while (!history.covers_workload() && SteadyClock::now() < give_up) {
      if (!collect_until(SteadyClock::now() + std::chrono::milliseconds(20), history)) return false;
    }
    return true;
  }

  /// The demo's exit code. REQUIRES: the process has closed its reports.
  int wait_for_failure() {
    const int status = wait_for_child(std::exchange(child_, -1));
    return WIFEXITED(status) && WEXITSTATUS(status) == kExitTrouble ? kExitTrouble : kExitDamaged;
  }

  /// Sends SIGKILL, and reads the remaining reports.
  void kill_and_drain(AckHistory& history) {
    kill();
    while (read_some(history)) {
    }
  }

 private:
  void kill() {
    if (child_ <= 0) return;
    ::kill(child_, SIGKILL);
    wait_for_child(child_);
    child_ = -1;
  }

  bool read_some(AckHistory& history) {
    std::array<char, 65536> chunk{};
    const ssize_t n = ::read(reports_, chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) return true;
    if (n <= 0) return false;
    buffered_.append(chunk.data(), static_cast<std::size_t>(n));
    std::size_t begin = 0;
    for (std::size_t end = buffered_.find('\n'); end != std::string::npos;
         end = buffered_.find('\n', begin)) {
      if (const auto one = demo::decode(std::string_view(buffered_).substr(begin, end - begin)))
        history.add(*one);
      begin = end + 1;
    }
    buffered_.erase(0, begin);
    return true;
  }

  std::string directory_;
  pid_t child_ = -1;
  int reports_ = -1;
  std::string buffered_;
};

double seconds_since(SteadyClock::time_point start) {
  return std::chrono::duration<double>(SteadyClock::now() - start).count();
}

/// A partition's last stable offset, with the transaction that holds it back.
std::string explain_stable(const LogState& state) {
  if (state.open_txns.empty()) return text("{} (no open transaction)", state.last_stable_offset);
  const OpenTxnInfo& oldest = state.open_txns.front();
  return text("{} of {}: producer {} has a transaction open since offset {}",
              state.last_stable_offset, state.log_end, oldest.producer_id, oldest.first_offset);
}

struct Report {
  std::int64_t batches = 0;
  std::int64_t records = 0;
  double recovery_seconds = 0;
  std::string io;  ///< the I/O backend, with the reason if io_uring is unavailable
  CheckResult check;
  std::vector<std::string> stable;
};

/// Recovers the logs and checks them.
Result<Report> recover_and_check(const std::string& directory, CommitStrategy commit,
                                 const AckHistory& history) {
  Report report;
  report.batches = history.batches();
  report.records = history.records();
  const auto start = SteadyClock::now();
  StoreOptions options;
  options.data_dirs = {directory};
  options.commit = commit;
  std::shared_ptr<Store> store;
  const auto open = [&]() -> Status {
    ONCELOG_TRY_ASSIGN(store, Store::open(options));
    return {};
  };
  ONCELOG_TRY(open_when_free(open));
  report.io = store->io_description();
  std::vector<std::shared_ptr<Log>> logs;
  for (std::int32_t partition = 0; partition < demo::kPartitions; ++partition) {
    ONCELOG_TRY_ASSIGN(auto log,
                       store->open_log(demo::partition_name(partition), demo::demo_log_options()));
    logs.push_back(std::move(log));
  }
  report.recovery_seconds = seconds_since(start);
  for (std::int32_t partition = 0; partition < demo::kPartitions; ++partition) {
    Log& log = *logs[static_cast<std::size_t>(partition)];
    ONCELOG_TRY(check_partition(log, partition, history, report.check));
    ONCELOG_TRY_ASSIGN(const LogState state, log.state());
    report.stable.push_back(explain_stable(state));
    const AckHistory::Producer* hanging = history.find(0, demo::kHangingProducer);
    if (partition == 0 && hanging != nullptr &&
        state.last_stable_offset > hanging->batches.front().first_offset)
      report.check.violations.push_back(
          text("partition 0: the last stable offset {} has passed the open transaction at {}",
               state.last_stable_offset, hanging->batches.front().first_offset));
    ONCELOG_TRY(check_retries(log, partition, history, report.check));
  }
  logs.clear();
  ONCELOG_TRY(store->close());
  return report;
}

void print_report(const Report& report, const std::string& directory) {
  const CheckResult& check = report.check;
  print_line("acknowledged before the kill: {} records in {} batches", report.records,
             report.batches);
  print_line("found after recovery:         {} of them, same offset, same bytes",
             check.records_found);
  print_line("stored, unacknowledged:       {} records", check.records_unacknowledged);
  print_line("duplicates detected on retry: {}, with their original offsets",
             check.duplicates_detected);
  print_line("in-flight batches retried:    {} were stored before the kill, {} now",
             check.retries_in_flight_duplicates, check.retries_stored);
  print_line("read_committed shows {} records; hides {} aborted and {} uncommitted records",
             check.visible, check.aborted_hidden, check.open_hidden);
  for (std::size_t i = 0; i < report.stable.size(); ++i)
    print_line("last stable offset of demo-{}: {}", i, report.stable[i]);
  print_line("recovery took {:.1f} ms; I/O backend: {}", report.recovery_seconds * 1000, report.io);
  if (!directory.empty()) print_line("kept in {}", directory);
}

Json demo_json(const Report& report) {
  const CheckResult& check = report.check;
  return Json::object({{"ok", check.violations.empty()},
                       {"acknowledgedRecords", report.records},
                       {"acknowledgedBatches", report.batches},
                       {"foundRecords", check.records_found},
                       {"unacknowledgedRecords", check.records_unacknowledged},
                       {"duplicatesAnswered", check.duplicates_detected},
                       {"inFlightDuplicates", check.retries_in_flight_duplicates},
                       {"inFlightStored", check.retries_stored},
                       {"visibleRecords", check.visible},
                       {"abortedHidden", check.aborted_hidden},
                       {"openHidden", check.open_hidden},
                       {"lastStableOffsets", Json::array_of(report.stable)},
                       {"recoveryMs", report.recovery_seconds * 1000},
                       {"io", report.io},
                       {"broken", Json::array_of(check.violations)}});
}

/// A run proves nothing unless it wrote every kind of record.
void check_coverage(const AckHistory& history, Report& report) {
  if (history.find(0, demo::kHangingProducer) == nullptr)
    report.check.violations.emplace_back("the workload never opened the hanging transaction");
  if (report.check.aborted_hidden == 0)
    report.check.violations.emplace_back("the workload never aborted a transaction");
  if (report.check.duplicates_detected == 0)
    report.check.violations.emplace_back("no batch was retried");
}

int run_in(const std::string& directory, const DemoArguments& options) {
  const CommitStrategy commit =
      options.commit == "journal" ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  AckHistory history;
  {
    Writer writer(directory);
    if (const Status started = writer.start(commit); !started.ok()) return fail(started.error());
    std::random_device random;
    const auto extra = std::chrono::milliseconds(random() % 200);
    const auto deadline = SteadyClock::now() + std::chrono::seconds(options.seconds) + extra;
    if (!options.json)
      print_line("writing to {} partitions in {} for {} s with --commit {}, then kill -9 ...",
                 demo::kPartitions, directory, options.seconds, options.commit);
    std::fflush(stdout);
    if (!writer.collect_until(deadline, history) || !writer.collect_until_covered(history)) {
      print_error("the writer process exited unexpectedly");
      return writer.wait_for_failure();
    }
    writer.kill_and_drain(history);
  }
  auto report = recover_and_check(directory, commit, history);
  if (!report.ok()) {
    print_error(report.error());
    return kExitDamaged;
  }
  check_coverage(history, *report);
  if (options.json) {
    print_line("{}", to_text(demo_json(*report)));
  } else {
    print_report(*report, options.directory);
  }
  for (const std::string& what : report->check.violations)
    print_error(what);
  if (report->check.violations.empty() && !options.json)
    print_line("nothing acknowledged was lost, nothing aborted is visible");
  return report->check.violations.empty() ? kExitFine : kExitDamaged;
}

int run(const DemoArguments& options) {
  // Checked here, because a failure in the writer would only show as its exit.
  if (const auto io = make_system_io(); !io.ok()) return fail(io.error());
  if (options.directory.empty()) {
    const auto temporary = TemporaryDirectory::make("oncelog-demo");
    return temporary.ok() ? run_in(temporary->path(), options) : fail(temporary.error());
  }
  if (const Status allowed = check_links_into(options.directory); !allowed.ok())
    return fail(allowed.error());
  std::error_code error;
  if (std::filesystem::create_directories(options.directory, error)) {
    std::filesystem::permissions(options.directory, std::filesystem::perms::others_all,
                                 std::filesystem::perm_options::remove, error);
  }
  if (!error && !std::filesystem::is_empty(options.directory, error) && !error) {
    print_error(options.directory + ": the directory for the demo is not empty");
    return kExitTrouble;
  }
  if (error) {
    print_error(options.directory + ": " + error.message());
    return kExitTrouble;
  }
  return run_in(options.directory, options);
}

}  // namespace

void add_demo(Cli& cli) {
  const auto options = std::make_shared<DemoArguments>();
  Command demo =
      cli.add("demo",
              "Kill a writer, recover, and check that nothing is lost.\n"
              "Writes with idempotent and transactional producers, sends SIGKILL during an\n"
              "append and recovers. Then checks that no acknowledged record is lost, no aborted\n"
              "record is visible and retries are deduplicated.",
              "oncelog demo --seconds 3");
  demo.text("--dir", options->directory,
            "empty directory to write to and keep (default: a temporary one)")
      .number("--seconds", options->seconds, "how long to write", 1, 3600)
      .choice("--commit", options->commit, {"journal", "per-log"},
              "sync one shared journal, or each partition's segment")
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
  add_demo_pipeline(demo);

  const auto writer_directory = std::make_shared<std::string>();
  for (const CommitStrategy commit : {CommitStrategy::kSharedJournal, CommitStrategy::kPerLog}) {
    cli.add_hidden(writer_command(commit))
        .path("DIR", *writer_directory, "data directory")
        .action([writer_directory, commit] {
          return demo::run_writer(*writer_directory, commit, kReportDescriptor);
        });
  }
}

}  // namespace oncelog::tools
