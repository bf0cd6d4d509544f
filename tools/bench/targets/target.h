// The performance targets that `oncelog bench targets` checks: what is measured, against what, and
// the limit. One file of targets per area, each with its own loads.
//
// A figure counts as a ratio of medians: ours and the baseline run in turns in one call, so that a
// machine whose speed drifts does so for both.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/bench/host/slow_disk.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

/// `Target::strategy` of a target that compares the journal with per-log syncs.
inline constexpr const char* kBothStrategies = "both";

struct TargetOptions {
  std::string directory;  ///< scratch space on the disk to be measured; the caller removes it
  int rounds = 5;         ///< pairs of runs, >= 1
  bool smoke = false;     ///< use tiny sizes: the run only shows that the benchmark works
  CommitStrategy commit = CommitStrategy::kSharedJournal;  ///< unless the target has its own
  SlowDiskOptions cloud_disk = {};  ///< for `cloud_disk_targets`, which choose the size

  std::int64_t size(std::int64_t full, std::int64_t tiny) const { return smoke ? tiny : full; }
  /// The duration of one timed run. Every run completes at least one operation.
  std::chrono::milliseconds run_time() const { return std::chrono::milliseconds(size(1000, 20)); }
  /// The same, as the value of a baseline's `--ms`.
  std::string run_ms() const { return std::to_string(run_time().count()); }
};

/// One target's outcome. `value` is what the limit bounds: usually ours / baseline.
struct Outcome {
  double ours = 0;      ///< median, in `unit`
  double baseline = 0;  ///< median, in `unit`; 0 when there is none
  double value = 0;
  std::string unit;   ///< "us", "MB/s", "appends/s", "bytes", ...
  std::string notes;  ///< what else a reader should know; may be empty
  bool valid = true;  ///< if false, the target is missed whatever the value; `notes` says why
  Json details = {};  ///< the figures of `notes` for scripts; may be null
};

struct Target {
  enum class Bound : std::uint8_t { kAtMost, kAtLeast };
  std::string id;    ///< "P1"
  std::string name;  ///< "append-latency"
  std::string work;  ///< one line: what runs, against what
  Bound bound = Bound::kAtMost;
  double limit = 0;
  std::function<Result<Outcome>(const TargetOptions&)> measure;
  /// Fails if this machine cannot run the target. Null if every machine can.
  Status (*check_support)() = nullptr;
  /// The commit strategy that the target is about. Null if it uses `TargetOptions::commit`.
  const char* strategy = nullptr;
  int default_rounds = 5;

  bool holds(const Outcome& outcome) const {
    if (!outcome.valid) return false;
    return bound == Bound::kAtMost ? outcome.value <= limit : outcome.value >= limit;
  }
};

double median(std::vector<double> values);

/// Runs `ours` and `baseline` in turns, `rounds` times each, the first of them changing; medians
/// and their ratio. Each returns one figure in `unit`.
Result<Outcome> measure_pairs(int rounds, std::string unit,
                              const std::function<Result<double>()>& ours,
                              const std::function<Result<double>()>& baseline);

/// Pairs `run` with the shared journal and, as the baseline, with per-log syncs.
Result<Outcome> measure_strategies(int rounds, std::string unit,
                                   const std::function<Result<double>(CommitStrategy)>& run);

// One function per area, in targets_<area>.cc; `oncelog bench targets` lists them in this order.
std::vector<Target> append_targets();
std::vector<Target> journal_targets();
std::vector<Target> many_logs_targets();
std::vector<Target> fetch_targets();
std::vector<Target> open_targets();
std::vector<Target> index_targets();
std::vector<Target> upkeep_targets();
std::vector<Target> slow_disk_targets();
std::vector<Target> cloud_disk_targets();
std::vector<Target> shard_targets();

}  // namespace oncelog::tools::bench
