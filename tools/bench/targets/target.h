// The performance targets of `oncelog bench targets`, in one file per area.
//
// Most targets limit a ratio of medians, from interleaved runs of oncelog and a baseline.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/bench/host/slow_disk.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/bench/measure/rounds.h"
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
  std::int64_t run_ms() const { return size(1000, 20); }
};

/// One target's outcome. The limit applies to `value`, which is usually ours / baseline.
struct Outcome {
  double ours = 0;      ///< median, in `unit`
  double baseline = 0;  ///< median, in `unit`; 0 when there is none
  double value = 0;
  std::string unit;   ///< "us", "MB/s", "appends/s", "bytes", ...
  std::string notes;  ///< may be empty
  bool valid = true;  ///< if false, the target is missed whatever the value; `notes` says why
  Json details = {};  ///< the figures of `notes` for scripts; may be null
};

struct Target {
  enum class Bound : std::uint8_t { kAtMost, kAtLeast };
  std::string id;    ///< "P1"
  std::string name;  ///< "append-latency"
  std::string work;  ///< one line about the workload and the baseline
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

/// Interleaves `ours` and `baseline`, which each return one figure in `unit`.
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
std::vector<Target> maintenance_targets();
std::vector<Target> slow_disk_targets();
std::vector<Target> cloud_disk_targets();
std::vector<Target> restart_targets();
std::vector<Target> shard_targets();

}  // namespace oncelog::tools::bench
