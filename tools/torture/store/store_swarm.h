// The configuration and the operations of one run of the store workload, drawn from its seed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/store.h"

#include "storage/sim/random.h"

namespace oncelog::torture::store_level {

enum class StepKind : std::uint8_t {
  kAppend,
  kReplicate,  ///< one replica append of many batches, with offset gaps
  kRoll,
  kTruncate,
  kDeleteRecords,  ///< followed by retention
  kCompact,
  kSetOptions,
  kMaintain,  ///< flush, checkpoint, scrub, leader epoch, high watermark or idle time
  kReopenLog,
  kCreate,
  kDelete,
  kMove,
  kBackup,
  kTransaction,
  kEndTransactions,  ///< by fencing, timeout or expiry
  kGroupOffsets,
  kBurst,
  kRead,  ///< another process reads, verifies or copies a log while it changes
  // The remaining kinds may restart the store.
  kRestart,
  kCrash,  ///< in the middle of another step
  kRestore,
  kOffline,  ///< a backup, repair or removal of a partition while the store is stopped
  kChangeDirectories,
  kOutage,
  kFillDisk,
  kLastingFault,
  kLinkPartition,  ///< to another file system
};
inline constexpr std::size_t kStepKinds = 27;
std::string_view to_string(StepKind kind) noexcept;

/// Each step has its own seed, so removing one from a run does not change the others.
struct Step {
  StepKind kind = StepKind::kAppend;
  std::uint64_t seed = 0;
  friend bool operator==(const Step&, const Step&) = default;
};

/// Each seed enables a random subset of the steps, which makes rare sequences likely in some runs.
struct StoreSwarm {
  std::uint64_t seed = 0;
  std::vector<std::uint32_t> weights;  ///< by StepKind
  std::size_t logs = 0;
  std::size_t transactional_logs = 0;  ///< the first logs; never truncated or replicated to
  std::size_t directories = 1;         ///< at the start
  std::size_t shards_max = 1;
  std::uint64_t fault_percent = 0;  ///< of the steps
  std::uint64_t compacted_percent = 0;
  std::uint64_t large_segment_percent = 0;
  std::string cluster_id;  ///< empty: generated
  CommitStrategy commit = CommitStrategy::kPerLog;
  std::int64_t journal_bytes_max = 64 << 10;
  std::int64_t disk_bytes = -1;  ///< enough for the run's records; -1: unlimited
  bool has_bulk = false;         ///< groups that are large enough to be written directly
  bool background = false;
  bool journalled = false;  ///< the simulated file system keeps name changes in order
};

StoreSwarm draw_store_swarm(std::uint64_t seed);
std::string describe(const StoreSwarm& swarm);
LogOptions draw_log_options(const StoreSwarm& swarm, sim::Random& random);
/// The size of a value in a run that has bulk data.
std::size_t draw_bulk_bytes(sim::Random& random);
Step draw_step(const StoreSwarm& swarm, sim::Random& random);
std::vector<Step> draw_steps(const StoreSwarm& swarm);

template <class T>
T one_of(sim::Random& random, std::initializer_list<T> values) {
  return values.begin()[random.below(values.size())];
}

}  // namespace oncelog::torture::store_level
