// Processes that look for planted faults, and what they report.
#include "tools/torture/mutants/self_test.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "tools/torture/check/check.h"
#include "tools/torture/check/history_writer.h"
#include "tools/torture/cluster/cluster_run.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/mutants/planted_faults.h"
#include "tools/torture/sim/run.h"
#include "tools/torture/store/store_swarm.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {
namespace {

/// A searching process sends this before each seed and at its end.
struct Progress {
  std::uint64_t seed = 0;
  std::uint64_t states = 0;
  bool found = false;
  Invariant by = Invariant::kUnexpectedError;  ///< if `found`
  CheckCounts checks;
};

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
void search_cluster_seed(const simulation::PlantedClusterFault* fault, std::string_view favoured,
                         Progress& progress) {
  const simulation::Findings findings =
      simulation::run_cluster_seed({progress.seed, fault, nullptr, favoured});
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
  if (progress.found) progress.by = result.violations.front().violation.invariant;
}

/// One seed of one workload.
struct Trial {
  TortureMode mode = TortureMode::kSim;
  Workloads workloads = Workloads::kLog;
  std::uint64_t seed = 0;
  std::string_view favoured_fault = {};
  friend bool operator==(const Trial&, const Trial&) = default;
};

RunOptions run_options_of(const Trial& trial, const PlantedFault& fault) {
  return {.seed = trial.seed, .wrap_io = wrapper_of(fault.name), .workloads = trial.workloads};
}

void write_cluster_history(std::uint64_t seed, const PlantedFault& fault, std::ostream& out) {
  HistoryWriter history(out, "cluster", seed);
  const simulation::Findings findings = simulation::run_cluster_seed(
      {seed, simulation::find_planted_cluster_fault(fault.name),
       [&history](const std::string& line) { history.note(line); }, fault.favoured_fault});
  for (const simulation::Findings::Violation& violation : findings.violations)
    history.violation({violation.invariant, 0, violation.what}, fault.what);
}

bool export_trial(const Trial& trial, const PlantedFault& fault, const std::string& path) {
  std::ofstream out(path);
  if (trial.mode == TortureMode::kCluster) {
    write_cluster_history(trial.seed, fault, out);
  } else if (trial.mode == TortureMode::kTxn) {
    write_txn_history(trial.seed, out);
  } else {
    write_seed_history(run_options_of(trial, fault), out);
  }
  return static_cast<bool>(out.flush());
}

/// The first seed from `seed` on that can find the fault.
std::uint64_t suitable_seed(const PlantedFault& fault, std::uint64_t seed) {
  while (fault.needs_future_timestamps &&
         !store_level::draw_store_swarm(seed, store_level::Subset::kTiered).has_future_timestamps)
    ++seed;
  return seed;
}

/// Runs in a process of its own, and returns its exit code. Runs `trials` if there are any, and
/// otherwise the range of seeds.
int search(const PlantedFault& fault, const SelfTestOptions& options,
           const std::vector<Trial>& trials, const Channel& parent) {
  // An assertion of an engine with a planted bug is a finding, and need not be printed.
  ::close(STDERR_FILENO);
  if (fault.in_engine) engine_switch()(fault.name);
  Progress progress;
  Trial trial;
  const std::uint64_t count = trials.empty() ? options.seeds_max : trials.size();
  for (std::uint64_t i = 0, seed = options.first_seed; i < count && !progress.found; ++i, ++seed) {
    seed = suitable_seed(fault, seed);
    trial =
        trials.empty() ? Trial{fault.mode, fault.found_by, seed, fault.favoured_fault} : trials[i];
    progress.seed = trial.seed;
    // Sent first, so that the parent knows the seed of an abort.
    if (!parent.send(progress)) return 2;
    if (trial.mode == TortureMode::kCluster) {
      search_cluster_seed(simulation::find_planted_cluster_fault(fault.name), trial.favoured_fault,
                          progress);
    } else if (trial.mode == TortureMode::kTxn) {
      search_txn_seed(progress);
    } else {
      search_store_seed(run_options_of(trial, fault), progress);
    }
  }
  if (!parent.send(progress)) return 2;
  const std::string_view exported = options.only.empty() ? kControlName : options.only.front();
  if (!progress.found || options.history.empty() || fault.name != exported) return 0;
  return export_trial(trial, fault, options.history) ? 0 : 2;
}

/// Fails if the search did not run to its end.
Result<FoundFault> outcome_of(const PlantedFault& fault, const Progress& last, ExitStatus status) {
  FoundFault out;
  out.name = fault.name;
  out.what = fault.what;
  out.seed = last.seed;
  out.states = last.states;
  out.checks = last.checks;
  out.found = last.found;
  if (last.found) out.by = to_string(last.by);
  if (status.signal != 0) {
    out.found = true;
    out.by = "the engine stopped by signal " + std::to_string(status.signal);
  } else if (status.code != 0) {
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

/// Searches for each fault in a process of its own, `options.jobs` at a time.
Result<std::vector<FoundFault>> search_all(const std::vector<PlantedFault>& faults,
                                           const SelfTestOptions& options,
                                           const std::vector<Trial>& trials,
                                           const std::function<void(const FoundFault&)>& each) {
  std::vector<FoundFault> out(faults.size());
  std::vector<Progress> progress(faults.size());
  Status status;
  const auto on_exit = [&](std::size_t row, ExitStatus exit) {
    Result<FoundFault> found = outcome_of(faults[row], progress[row], exit);
    if (found.ok()) {
      each(out[row] = std::move(found).value());
    } else {
      status = found.error();
    }
  };
  WorkerPool workers;
  for (std::size_t next = 0; status.ok() && (next < faults.size() || !workers.empty());) {
    if (next < faults.size() && workers.size() < std::max<std::size_t>(options.jobs, 1)) {
      const std::size_t row = next++;
      status = workers.start(
          row, [&](const Channel& parent) { return search(faults[row], options, trials, parent); });
    } else {
      workers.poll<Progress>([&](std::size_t row, const Progress& now) { progress[row] = now; },
                             on_exit);
    }
  }
  if (!status.ok()) return status.error();
  return out;
}

}  // namespace

Result<std::vector<FoundFault>> run_self_test(const SelfTestOptions& options,
                                              const std::function<void(const FoundFault&)>& each) {
  ONCELOG_TRY_ASSIGN(const std::vector<PlantedFault> faults, chosen(options));
  ONCELOG_TRY_ASSIGN(std::vector<FoundFault> out, search_all(faults, options, {}, each));
  // The control repeats the last seed of each search without the fault, to show that the fault
  // caused the violation.
  std::vector<Trial> trials;
  for (std::size_t i = 0; i < faults.size(); ++i) {
    const Trial trial{faults[i].mode, faults[i].found_by, out[i].seed, faults[i].favoured_fault};
    if (std::ranges::count(trials, trial) == 0) trials.push_back(trial);
  }
  const PlantedFault control{kControlName, "no planted fault; no violation is expected"};
  ONCELOG_TRY_ASSIGN(const std::vector<FoundFault> row,
                     search_all({control}, options, trials, each));
  out.push_back(row.front());
  return out;
}

}  // namespace oncelog::torture
