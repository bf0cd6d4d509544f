// Worker processes: each runs worlds one after the other and reports through a pipe.
#include "tools/torture/kill/kill.h"

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <span>
#include <sstream>
#include <type_traits>
#include <utility>

#include <poll.h>

#include "storage/io/os_error.h"
#include "tools/common/child_process.h"
#include "tools/torture/kill/descriptors.h"
#include "tools/torture/kill/txn_process.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {
namespace {

namespace fs = std::filesystem;
using SteadyClock = std::chrono::steady_clock;

constexpr std::size_t kChannelBytes = 16 << 20;
constexpr std::uint64_t kLivesMin = 10;
constexpr std::uint64_t kLivesSpread = 40;
constexpr int kProgressMs = 250;
/// One directory in so many is one of transactions with their coordinator.
constexpr std::uint64_t kTxnEvery = 3;
constexpr int kTxnSteps = 200;
constexpr std::uint64_t kTxnCrashPercent = 12;

double seconds_since(SteadyClock::time_point start) {
  return std::chrono::duration<double>(SteadyClock::now() - start).count();
}

/// What a worker says: the whole tally so far, or one failure, whose texts follow.
struct Report {
  bool failed = false;
  KillTally tally;
  std::uint64_t seed = 0;
  std::uint64_t life = 0;
  Invariant invariant = Invariant::kAcknowledgedLost;
  LogNumber log = 0;
  std::uint32_t what_bytes = 0;
  std::uint32_t how_bytes = 0;
};
static_assert(std::is_trivially_copyable_v<Report>);

bool write_all(int descriptor, const void* bytes, std::size_t count) {
  const auto* at = static_cast<const char*>(bytes);
  while (count > 0) {
    const ssize_t n = ::write(descriptor, at, count);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return false;
    at += n;
    count -= static_cast<std::size_t>(n);
  }
  return true;
}

/// Runs in a process of its own.
class Worker {
 public:
  Worker(const KillOptions& options, std::uint32_t number, int reports)
      : options_(options), number_(number), reports_(reports) {}

  int run() {
    Result<Channel> channel = Channel::make(kChannelBytes);
    if (!channel.ok()) return 1;
    const auto start = SteadyClock::now();
    const std::size_t descriptors = open_descriptors();
    for (std::uint64_t seed = options_.first + number_;
         seed <= options_.last && seconds_since(start) < options_.seconds;
         seed += options_.workers) {
      if (seed % kTxnEvery == 0 && !options_.tell) {
        run_txn_world(seed, channel.value());
      } else {
        run_world(seed, channel.value(), start);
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

  void run_world(std::uint64_t seed, Channel& channel, SteadyClock::time_point start) {
    const std::optional<std::string> folder = make_folder(seed);
    if (!folder) return;
    const std::string& directory = *folder;
    KillWorld world(seed, directory, channel, tally_, options_.tell);
    const std::uint64_t lives = kLivesMin + sim::Random(seed).below(kLivesSpread);
    bool held = true;
    std::uint64_t life = 0;
    while (held && life < lives && seconds_since(start) < options_.seconds) {
      ++life;
      held = world.live_once();
      report();
    }
    tally_.checks.add(world.response_checks());
    if (held) {
      std::error_code error;
      fs::remove_all(directory, error);
      return;
    }
    world.write_trace(directory + "/trace");
    world.write_history(kill_history_path(options_.directory, seed));
    for (const Broken& broken : world.broken())
      fail(seed, life, broken.violation, broken.how + "; kept in " + directory);
  }

  void run_txn_world(std::uint64_t seed, Channel& channel) {
    const std::optional<std::string> folder = make_folder(seed);
    if (!folder) return;
    std::vector<std::string> lines;
    TxnRunOptions run;
    run.seed = seed;
    run.steps = kTxnSteps;
    run.crash_percent = kTxnCrashPercent;
    std::ostringstream json_lines;
    HistoryWriter exported(json_lines, "kill", seed);
    run.trace = [&](const std::string& line) {
      lines.push_back(line);
      exported.note(line);
    };
    TxnHistory history([&exported](const TxnEvent& event) { write_txn_event(exported, event); });
    TxnRunResult result;
    {
      TxnProcess process(seed, *folder + "/data", channel);
      result = run_txns(run, process, history);
    }
    ++tally_.txn_worlds;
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
    for (const std::string& what : result.violations) {
      const Violation violation{Invariant::kTransactionSplit, 0, what};
      exported.violation(violation, "kept in " + *folder);
      fail(seed, result.crashes, violation, "kept in " + *folder);
    }
    std::ofstream(kill_history_path(options_.directory, seed)) << json_lines.str();
  }

  void report() {
    Report out;
    out.tally = tally_;
    if (!write_all(reports_, &out, sizeof(out))) ::_exit(1);
  }

  void fail(std::uint64_t seed, std::uint64_t life, const Violation& violation,
            const std::string& how) {
    Report out;
    out.failed = true;
    out.tally = tally_;
    out.seed = seed;
    out.life = life;
    out.invariant = violation.invariant;
    out.log = violation.log;
    out.what_bytes = static_cast<std::uint32_t>(violation.what.size());
    out.how_bytes = static_cast<std::uint32_t>(how.size());
    const bool said = write_all(reports_, &out, sizeof(out)) &&
                      write_all(reports_, violation.what.data(), violation.what.size()) &&
                      write_all(reports_, how.data(), how.size());
    if (!said) ::_exit(1);
  }

  const KillOptions& options_;
  std::uint32_t number_;
  int reports_;
  KillTally tally_;
};

/// A worker as its parent sees it.
class Employed {
 public:
  Employed(pid_t process, int reports) : process_(process), reports_(reports) {}
  Employed(const Employed&) = delete;
  Employed& operator=(const Employed&) = delete;
  ~Employed() {
    if (reports_ >= 0) ::close(reports_);
    if (process_ > 0) {
      ::kill(process_, SIGKILL);
      wait();
    }
  }

  int descriptor() const { return reports_; }
  bool is_done() const { return reports_ < 0; }
  const KillTally& tally() const { return tally_; }

  /// Takes what has come; at the end of it waits for the process. Failures go to `out`.
  void listen(std::vector<Failure>& out) {
    std::array<char, 65536> chunk{};
    const ssize_t n = ::read(reports_, chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) return;
    if (n > 0) {
      buffered_.append(chunk.data(), static_cast<std::size_t>(n));
      while (take_one(out)) {
      }
      return;
    }
    ::close(std::exchange(reports_, -1));
    const int status = wait();
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) died_ = true;
  }
  bool died() const { return died_; }

 private:
  bool take_one(std::vector<Failure>& out) {
    Report report;
    if (buffered_.size() < sizeof(report)) return false;
    std::memcpy(&report, buffered_.data(), sizeof(report));
    const std::size_t whole = sizeof(report) + report.what_bytes + report.how_bytes;
    if (buffered_.size() < whole) return false;
    tally_ = report.tally;
    if (report.failed) {
      Failure failure;
      failure.seed = report.seed;
      failure.state = report.life;
      failure.violation = {report.invariant, report.log,
                           buffered_.substr(sizeof(report), report.what_bytes)};
      failure.how = buffered_.substr(sizeof(report) + report.what_bytes, report.how_bytes);
      out.push_back(std::move(failure));
    }
    buffered_.erase(0, whole);
    return true;
  }

  int wait() {
    const int status = tools::wait_for_child(process_);
    process_ = -1;
    return status;
  }

  pid_t process_;
  int reports_;
  std::string buffered_;
  KillTally tally_;
  bool died_ = false;
};

Result<std::unique_ptr<Employed>> employ(const KillOptions& options, std::uint32_t number) {
  const auto work = [&](int reports) { return Worker(options, number, reports).run(); };
  ONCELOG_TRY_ASSIGN(const tools::PipedChild child,
                     tools::start_piped_child(tools::ChildLifetime::kDiesWithParent, work));
  return std::make_unique<Employed>(child.pid, child.read_end);
}

KillTally sum(const std::vector<std::unique_ptr<Employed>>& workers) {
  KillTally all;
  for (const auto& worker : workers)
    all.add(worker->tally());
  return all;
}

}  // namespace

std::string kill_history_path(const std::string& directory, std::uint64_t seed) {
  return directory + "/seed-" + std::to_string(seed) + "/history.jsonl";
}

Result<KillResult> run_kills(const KillOptions& options) {
  const auto start = SteadyClock::now();
  std::vector<std::unique_ptr<Employed>> workers;
  for (std::uint32_t number = 0; number < options.workers; ++number) {
    ONCELOG_TRY_ASSIGN(auto worker, employ(options, number));
    workers.push_back(std::move(worker));
  }
  KillResult result;
  auto shown = start;
  while (true) {
    std::vector<pollfd> ready;
    std::vector<Employed*> open;
    for (const auto& worker : workers) {
      if (worker->is_done()) continue;
      ready.push_back({worker->descriptor(), POLLIN, 0});
      open.push_back(worker.get());
    }
    if (open.empty()) break;
    if (::poll(ready.data(), ready.size(), kProgressMs) < 0 && errno != EINTR)
      return os_error(errno, "cannot wait for the processes", {});
    for (std::size_t i = 0; i < open.size(); ++i)
      if (ready[i].revents != 0) open[i]->listen(result.failures);
    const bool due = SteadyClock::now() - shown >= std::chrono::milliseconds(kProgressMs);
    if (options.progress && due) {
      shown = SteadyClock::now();
      options.progress(sum(workers), seconds_since(start));
    }
  }
  for (const auto& worker : workers)
    if (worker->died() && result.failures.empty())
      return make_error(ErrorCode::kIo, "a worker process exited unexpectedly");
  result.tally = sum(workers);
  result.seconds = seconds_since(start);
  return result;
}

}  // namespace oncelog::torture
