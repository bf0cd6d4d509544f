// Delta debugging over the operations of the workload that fails.
#include "tools/torture/sim/shrink.h"

#include <algorithm>
#include <array>
#include <utility>

namespace oncelog::torture {
namespace {

std::optional<Failure> failure_of(const RunOptions& run, std::optional<Invariant> invariant) {
  const RunResult result = run_seed(run);
  for (const Failure& failure : result.tally.failures) {
    if (!invariant || failure.violation.invariant == *invariant) return failure;
  }
  return std::nullopt;
}

/// `list` is the member of `run` that holds the workload's operations.
template <class List>
std::optional<Shrunk> shrink_list(RunOptions run, std::optional<List> RunOptions::*list,
                                  const std::function<void(std::size_t)>& progress) {
  const std::optional<Failure> first = failure_of(run, std::nullopt);
  if (!first) return std::nullopt;
  const std::size_t size = (run.*list)->size();
  Shrunk out{run, *first, size, size, 1};
  std::size_t piece = std::max<std::size_t>(1, size / 2);
  while (true) {
    const std::size_t before = out.operations;
    for (std::size_t begin = 0; begin < out.operations;) {
      const std::size_t end = std::min(out.operations, begin + piece);
      List& rest = *(run.*list = out.run.*list);
      rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(begin),
                 rest.begin() + static_cast<std::ptrdiff_t>(end));
      const std::optional<Failure> still = failure_of(run, first->violation.invariant);
      ++out.runs;
      if (!still) {
        begin = end;
        continue;
      }
      out = {run, *still, rest.size(), size, out.runs};
      if (progress) progress(out.operations);
    }
    if (piece == 1 && out.operations == before) return out;
    if (piece > 1) piece /= 2;
  }
}

/// For the security and producer workloads, whose runs are short.
std::optional<Shrunk> unshrunk_failure(RunOptions run, Workloads workload) {
  run.workloads = workload;
  const std::optional<Failure> failure = failure_of(run, std::nullopt);
  if (!failure) return std::nullopt;
  return Shrunk{run, *failure, 0, 0, 1};
}

}  // namespace

std::optional<Shrunk> shrink(const RunOptions& options,
                             const std::function<void(std::size_t)>& progress) {
  RunOptions run = options;
  run.trace = nullptr;
  if (options.workloads == Workloads::kSecurity || options.workloads == Workloads::kProducers)
    return unshrunk_failure(run, options.workloads);
  if (options.workloads == Workloads::kBoth || options.workloads == Workloads::kLog) {
    run.workloads = Workloads::kLog;
    if (!run.operations) run.operations = draw_operations(draw_swarm(run.seed));
    std::optional<Shrunk> shrunk = shrink_list(run, &RunOptions::operations, progress);
    if (shrunk || options.workloads == Workloads::kLog) return shrunk;
  }
  constexpr std::array kOfSubset{Workloads::kStore, Workloads::kCorruption, Workloads::kTiered,
                                 Workloads::kMixed};
  const store_level::StoreSwarm swarm = store_swarm_of(options);
  run.workloads = kOfSubset.at(static_cast<std::size_t>(swarm.subset));
  run.crash_point_percent = swarm.crash_point_percent;
  if (!run.steps) run.steps = draw_steps(swarm);
  std::optional<Shrunk> shrunk = shrink_list(run, &RunOptions::steps, progress);
  if (shrunk || options.workloads != Workloads::kBoth) return shrunk;
  shrunk = unshrunk_failure(run, Workloads::kSecurity);
  return shrunk ? shrunk : unshrunk_failure(run, Workloads::kProducers);
}

}  // namespace oncelog::torture
