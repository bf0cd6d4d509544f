// Processes that look for planted faults, and what they report.
#include "tools/torture/mutants/self_test.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include <poll.h>

#include "tools/common/child_process.h"
#include "tools/torture/check/check.h"
#include "tools/torture/check/history_writer.h"
#include "tools/torture/cluster/cluster_run.h"
#include "tools/torture/mutants/planted_faults.h"
#include "tools/torture/sim/run.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {
namespace {

/// What a searching process writes at each seed; small enough that a pipe takes it whole.
struct Progress {
  std::uint64_t seed = 0;
  std::uint64_t states = 0;
  bool found = false;
  std::optional<Invariant> by;  ///< `torture txn` does not name the guarantee
  CheckCounts checks;
};
static_assert(sizeof(Progress) <= 512);

namespace simulation = tools::broker::simulation;

void search_store_seed(const RunOptions& run, Progress& progress) {
  const RunResult result = run_seed(run);
  progress.states += result.tally.states;
  progress.checks.add(result.tally.checks);
  progress.found = result.tally.violations > 0;
  if (!result.tally.failures.empty())
    progress.by = result.tally.failures.front().violation.invariant;
}

/// With `fault`, only the guarantee for which it was planted counts, so that each is shown to fail.
void search_cluster_seed(const simulation::PlantedClusterFault* fault, Progress& progress) {
  const simulation::Findings findings = simulation::run_cluster_seed({progress.seed, fault});
  progress.checks.add(findings.checks);
  progress.found = fault != nullptr ? findings.has(fault->found_by) : !findings.violations.empty();
  if (progress.found)
    progress.by = fault != nullptr ? fault->found_by : findings.violations.front().invariant;
}

void search_txn_seed(Progress& progress) {
  const TxnRunResult result = run_txn_seed({progress.seed});
  progress.checks.add(result.checks);
  progress.states += result.crashes;
  progress.found = !result.violations.empty();
}

/// One seed of one workload.
struct Trial {
  TortureMode mode = TortureMode::kSim;
  Workloads workloads = Workloads::kLog;
  std::uint64_t seed = 0;
  friend bool operator==(const Trial&, const Trial&) = default;
};

void write_cluster_history(std::uint64_t seed, const PlantedFault& fault, std::ostream& out) {
  HistoryWriter history(out, "cluster", seed);
  const simulation::Findings findings =
      simulation::run_cluster_seed({seed, simulation::find_planted_cluster_fault(fault.name),
                                    [&history](const std::string& line) { history.note(line); }});
  for (const simulation::Findings::Violation& violation : findings.violations)
    history.violation({violation.invariant, 0, violation.what}, fault.what);
}

/// Runs in a process of its own, which ends with it. Runs `trials` if there are any, and otherwise
/// the range of seeds.
[[noreturn]] void search(const PlantedFault& fault, const SelfTestOptions& options,
                         const std::vector<Trial>& trials, int report) {
  // An assertion of a broken engine is a finding, not something for the reader's screen.
  ::close(STDERR_FILENO);
  if (fault.in_engine && !engine_switch()(fault.name)) ::_exit(2);
  RunOptions run;
  run.wrap_io = wrapper_of(fault.name);
  const auto* const in_cluster = simulation::find_planted_cluster_fault(fault.name);
  Progress progress;
  Trial trial;
  const std::uint64_t count = trials.empty() ? options.seeds_max : trials.size();
  for (std::uint64_t i = 0; i < count && !progress.found; ++i) {
    trial = trials.empty() ? Trial{fault.mode, fault.found_by, options.first_seed + i} : trials[i];
    progress.seed = trial.seed;
    // Told before, so that an abort is known to belong to this seed.
    if (::write(report, &progress, sizeof(progress)) != sizeof(progress)) ::_exit(2);
    run.seed = progress.seed;
    run.workloads = trial.workloads;
    if (trial.mode == TortureMode::kCluster) {
      search_cluster_seed(in_cluster, progress);
    } else if (trial.mode == TortureMode::kTxn) {
      search_txn_seed(progress);
    } else {
      search_store_seed(run, progress);
    }
  }
  if (::write(report, &progress, sizeof(progress)) != sizeof(progress)) ::_exit(2);
  const std::string_view exported = options.only.empty() ? kControlName : options.only.front();
  if (progress.found && !options.history.empty() && fault.name == exported) {
    std::ofstream out(options.history);
    if (trial.mode == TortureMode::kCluster) {
      write_cluster_history(progress.seed, fault, out);
    } else if (trial.mode == TortureMode::kTxn) {
      write_txn_history(progress.seed, out);
    } else {
      write_seed_history(run, out);
    }
    if (!out.flush()) ::_exit(2);
  }
  ::_exit(0);
}

/// A searching process and what it has said so far.
struct Search {
  std::size_t row = 0;  ///< of its fault
  ::pid_t process = -1;
  int reports = -1;
  Progress last;
};

Result<Search> start(const PlantedFault& fault, std::size_t row, const SelfTestOptions& options,
                     const std::vector<Trial>& trials = {}) {
  const auto body = [&](int report) -> int { search(fault, options, trials, report); };
  ONCELOG_TRY_ASSIGN(const tools::PipedChild child,
                     tools::start_piped_child(tools::ChildLifetime::kIndependent, body));
  Search search_process;
  search_process.row = row;
  search_process.process = child.pid;
  search_process.reports = child.read_end;
  return search_process;
}

/// Takes the reports of all until one has ended; which. REQUIRES: there is one.
std::size_t wait_for_one(std::vector<Search>& running) {
  std::vector<::pollfd> pipes;
  pipes.reserve(running.size());
  for (const Search& search_process : running)
    pipes.push_back({search_process.reports, POLLIN, 0});
  while (true) {
    if (::poll(pipes.data(), pipes.size(), -1) < 0) continue;  // a signal
    for (std::size_t i = 0; i < running.size(); ++i) {
      if (pipes[i].revents == 0) continue;
      Progress next;
      if (::read(running[i].reports, &next, sizeof(next)) != sizeof(next)) return i;
      running[i].last = next;
    }
  }
}

/// An error where it was not searched. REQUIRES: its reports have ended.
Result<FoundFault> finish(const Search& search_process, const PlantedFault& fault) {
  const Progress& last = search_process.last;
  ::close(search_process.reports);
  const int status = tools::wait_for_child(search_process.process);
  FoundFault out;
  out.name = fault.name;
  out.what = fault.what;
  out.seed = last.seed;
  out.states = last.states;
  out.checks = last.checks;
  out.found = last.found;
  if (last.found) out.by = last.by ? to_string(*last.by) : "transaction model";
  if (WIFSIGNALED(status)) {
    out.found = true;
    out.by = "the engine stopped by signal " + std::to_string(WTERMSIG(status));
  } else if (WEXITSTATUS(status) != 0) {
    return make_error(ErrorCode::kIo,
                      "the search for '" + std::string(fault.name) + "' was aborted");
  }
  return out;
}

Result<std::vector<PlantedFault>> chosen(const SelfTestOptions& options) {
  std::vector<PlantedFault> faults(planted_faults().begin(), planted_faults().end());
  for (const simulation::PlantedClusterFault& fault : simulation::planted_cluster_faults())
    faults.push_back({fault.name, fault.what, false, {}, TortureMode::kCluster});
  std::vector<PlantedFault> out;
  for (const std::string& name : options.only) {
    const bool known = std::any_of(faults.begin(), faults.end(),
                                   [&](const PlantedFault& fault) { return fault.name == name; });
    if (!known) {
      return make_error(ErrorCode::kInvalidArgument, "there is no planted fault '" + name + "'");
    }
  }
  for (const PlantedFault& fault : faults) {
    const bool wanted = options.only.empty() || std::find(options.only.begin(), options.only.end(),
                                                          fault.name) != options.only.end();
    if (!wanted) continue;
    if (fault.in_engine && engine_switch() == nullptr) {
      return make_error(ErrorCode::kInvalidArgument,
                        "the engine of this program has no planted faults");
    }
    out.push_back(fault);
  }
  return out;
}

/// Repeats the last seed of each search without the fault, to show that the fault caused the
/// violation.
Result<FoundFault> run_control(const std::vector<PlantedFault>& faults,
                               const std::vector<FoundFault>& results,
                               const SelfTestOptions& options) {
  std::vector<Trial> trials;
  for (std::size_t i = 0; i < faults.size(); ++i) {
    const Trial trial{faults[i].mode, faults[i].found_by, results[i].seed};
    if (std::ranges::count(trials, trial) == 0) trials.push_back(trial);
  }
  const PlantedFault control{kControlName, "no planted fault; no violation is expected"};
  ONCELOG_TRY_ASSIGN(const Search started, start(control, 0, options, trials));
  std::vector<Search> running{started};
  return finish(running[wait_for_one(running)], control);
}

}  // namespace

Result<std::vector<FoundFault>> run_self_test(const SelfTestOptions& options,
                                              const std::function<void(const FoundFault&)>& each) {
  ONCELOG_TRY_ASSIGN(std::vector<PlantedFault> faults, chosen(options));
  std::vector<FoundFault> out(faults.size());
  std::vector<Search> running;
  Status trouble;
  for (std::size_t next = 0; next < faults.size() || !running.empty();) {
    if (next < faults.size() && running.size() < std::max<std::size_t>(options.jobs, 1)) {
      const std::size_t row = next++;
      Result<Search> started = start(faults[row], row, options);
      if (started.ok()) {
        running.push_back(*started);
      } else {
        trouble = started.error();
        next = faults.size();
      }
      continue;
    }
    const std::size_t ended = wait_for_one(running);
    const std::size_t row = running[ended].row;
    Result<FoundFault> found = finish(running[ended], faults[row]);
    running.erase(running.begin() + static_cast<std::ptrdiff_t>(ended));
    if (found.ok()) {
      out[row] = std::move(found).value();
      each(out[row]);
    } else {
      trouble = found.error();
      next = faults.size();
    }
  }
  if (!trouble.ok()) return trouble.error();
  ONCELOG_TRY_ASSIGN(FoundFault control, run_control(faults, out, options));
  each(out.emplace_back(std::move(control)));
  return out;
}

}  // namespace oncelog::torture
