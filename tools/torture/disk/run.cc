// Starts the workers, collects their reports, and restarts one that dies in a crash state.
#include "tools/torture/disk/run.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <utility>

#include "tools/common/interrupt.h"
#include "tools/torture/disk/devices.h"
#include "tools/torture/disk/worker.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/harness/seed_sequence.h"

namespace oncelog::torture::disk {
namespace {

using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

constexpr auto kSilenceMax = 60s;  // after which a worker counts as stuck
constexpr std::size_t kFailuresKept = 50;
constexpr int kRestartsMax = 20;

class Run {
 public:
  explicit Run(const RunOptions& options) : options_(options) {}

  Result<RunResult> run() {
    ONCELOG_TRY_ASSIGN(const ScratchDirectory scratch, ScratchDirectory::make());
    const std::size_t workers = options_.replay.empty() ? options_.workers : 1;
    states_.resize(workers);
    for (std::size_t n = 0; n < workers; ++n) {
      ONCELOG_TRY_ASSIGN(states_[n].directory,
                         make_directory(scratch.path(), "worker-" + std::to_string(n)));
      start_worker(n);
    }
    listen();
    result_.seconds = stopwatch_.seconds();
    result_.interrupted = tools::stop_wanted();
    return std::move(result_);
  }

 private:
  struct Worker {
    std::string directory;
    Clock::time_point last_report;
    FileSystemKind kind = FileSystemKind::kExt4;
    std::uint64_t seed = 0;
    std::string state;
    std::uint64_t starts = 0;
    bool stuck = false;
  };

  void start_worker(std::size_t number) {
    Worker& worker = states_[number];
    WorkerOptions share;
    share.directory = worker.directory;
    share.first = number + worker.starts;
    // A restarted worker must not repeat its seeds.
    share.seed = options_.seed + number + 1000 * worker.starts;
    share.step = states_.size();
    share.seconds = options_.seconds - stopwatch_.seconds();
    const double turns = 2 * static_cast<double>(options_.file_systems.size());
    share.round_seconds =
        std::clamp(options_.seconds * static_cast<double>(states_.size()) / turns, 2.0, 15.0);
    ++worker.starts;
    worker.last_report = Clock::now();
    worker.state.clear();
    worker.stuck = false;
    const Status started = workers_.start(
        number, [&](const Channel& parent) { return run_worker(options_, share, parent); });
    if (!started.ok()) result_.problem = to_string(started.error());
  }

  void listen() {
    while (!workers_.empty()) {
      workers_.poll<Report>(
          [this](std::size_t number, const Report& report) { on_report(states_[number], report); },
          [this](std::size_t number, ExitStatus status) { on_exit(number, status); });
      if (tools::stop_wanted()) ask_to_stop();
      for (std::size_t number = 0; number < states_.size(); ++number)
        end_if_stuck(number);
      if (options_.progress && stopwatch_.is_progress_due())
        options_.progress(result_, stopwatch_.seconds());
    }
  }

  void on_report(Worker& worker, const Report& report) {
    worker.last_report = Clock::now();
    worker.kind = report.file_system;
    result_.of(report.file_system).add(report.counts);
    if (report.failure) keep(*report.failure);
    if (report.cell) result_.cells.push_back(*report.cell);
    if (!report.problem.empty()) result_.problem = report.problem;
    if (!report.at_state.empty()) {
      worker.state = report.at_state;
      worker.seed = report.at_seed;
    }
  }

  void on_exit(std::size_t number, ExitStatus status) {
    const Worker& worker = states_[number];
    if (status.signal == 0 || tools::stop_wanted()) return;
    ++result_.of(worker.kind).violations;
    const std::string what = worker.stuck ? "the checker process stopped responding"
                                          : "the checker process " + status.describe();
    keep({worker.kind, worker.seed, worker.state, worker.stuck ? "stuck" : "crashed", what, {}});
    const bool time_left = options_.seconds - stopwatch_.seconds() > 1;
    if (options_.replay.empty() && time_left && ++restarts_ < kRestartsMax) start_worker(number);
  }

  void end_if_stuck(std::size_t number) {
    Worker& worker = states_[number];
    if (worker.stuck || Clock::now() - worker.last_report < kSilenceMax) return;
    worker.stuck = true;
    workers_.kill(number, SIGKILL);
  }

  void ask_to_stop() {
    if (asked_to_stop_) return;
    asked_to_stop_ = true;
    for (std::size_t number = 0; number < states_.size(); ++number)
      workers_.kill(number, SIGTERM);
  }

  void keep(Failure failure) {
    if (result_.failures.size() < kFailuresKept) result_.failures.push_back(std::move(failure));
  }

  const RunOptions& options_;
  Stopwatch stopwatch_;
  WorkerPool workers_;
  std::vector<Worker> states_;
  RunResult result_;
  int restarts_ = 0;
  bool asked_to_stop_ = false;
};

}  // namespace

Counts RunResult::total() const {
  Counts total;
  for (const Counts& counts : by_file_system)
    total.add(counts);
  return total;
}

Result<RunResult> run_workers(const RunOptions& options) {
  tools::stop_on_signals();
  return Run(options).run();
}

}  // namespace oncelog::torture::disk
