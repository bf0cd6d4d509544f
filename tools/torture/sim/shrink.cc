// Delta debugging over the operations of the workload that fails.
#include "tools/torture/sim/shrink.h"

#include <algorithm>
#include <utility>

#include "tools/torture/sim/corruption_run.h"
#include "tools/torture/sim/tiered_run.h"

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

/// The security workload has at most nine changes.
std::optional<Shrunk> unshrunk_security_failure(RunOptions run) {
  run.workloads = Workloads::kSecurity;
  const std::optional<Failure> failure = failure_of(run, std::nullopt);
  if (!failure) return std::nullopt;
  return Shrunk{run, *failure, 0, 0, 1};
}

std::optional<Shrunk> shrink_corruption_steps(RunOptions run,
                                              const std::function<void(std::size_t)>& progress) {
  run.workloads = Workloads::kCorruption;
  if (!run.corruption_steps) run.corruption_steps = draw_corruption_steps(run.seed);
  return shrink_list(run, &RunOptions::corruption_steps, progress);
}

std::optional<Shrunk> shrink_tiered_steps(RunOptions run,
                                          const std::function<void(std::size_t)>& progress) {
  run.workloads = Workloads::kTiered;
  if (!run.tiered_steps) run.tiered_steps = draw_tiered_steps(run.seed);
  return shrink_list(run, &RunOptions::tiered_steps, progress);
}

}  // namespace

std::optional<Shrunk> shrink(const RunOptions& options,
                             const std::function<void(std::size_t)>& progress) {
  RunOptions run = options;
  run.trace = nullptr;
  if (options.workloads == Workloads::kSecurity) return unshrunk_security_failure(run);
  if (options.workloads == Workloads::kCorruption) return shrink_corruption_steps(run, progress);
  if (options.workloads == Workloads::kTiered) return shrink_tiered_steps(run, progress);
  if (options.workloads != Workloads::kStore) {
    run.workloads = Workloads::kLog;
    if (!run.operations) run.operations = draw_operations(draw_swarm(run.seed));
    std::optional<Shrunk> shrunk = shrink_list(run, &RunOptions::operations, progress);
    if (shrunk || options.workloads == Workloads::kLog) return shrunk;
  }
  run.workloads = Workloads::kStore;
  if (!run.steps) run.steps = draw_steps(store_level::draw_store_swarm(run.seed));
  std::optional<Shrunk> shrunk = shrink_list(run, &RunOptions::steps, progress);
  if (shrunk || options.workloads == Workloads::kStore) return shrunk;
  shrunk = unshrunk_security_failure(run);
  if (!shrunk) shrunk = shrink_corruption_steps(run, progress);
  return shrunk ? shrunk : shrink_tiered_steps(run, progress);
}

}  // namespace oncelog::torture
