// The configuration and the operations of one run of the simulated store, drawn from its seed.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/sim.h"
#include "oncelog/store.h"

#include "storage/sim/random.h"

namespace oncelog::torture::store_level {

/// Which steps and faults a run may draw. All but kMixed are fixed subsets.
enum class Subset : std::uint8_t { kStore, kCorruption, kTiered, kMixed };

/// The interval of background compaction, retention and uploads.
inline constexpr std::int64_t kMaintenanceIntervalMs = 100;
inline constexpr std::int64_t kHourMs = 3'600'000;

using StepNames = std::set<std::string, std::less<>>;

/// Each step has its own seed, so removing one from a run does not change the others.
struct Step {
  std::string_view kind;  ///< a name in the table of steps
  std::uint64_t seed = 0;
  friend bool operator==(const Step&, const Step&) = default;
};

/// Each seed enables a random subset of the steps, which makes rare sequences likely in some runs.
///
/// Logs are numbered. The first node has `logs` of its own. After them come the replicated log,
/// which every node has, and the two internal topics.
struct StoreSwarm {
  std::uint64_t seed = 0;
  Subset subset = Subset::kStore;
  std::map<std::string_view, std::uint32_t> weights;  ///< of the enabled steps
  StepNames skipped;  ///< these are drawn but not run, so that the others stay the same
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
  std::int64_t disk_bytes = -1;        ///< enough for the run's records; -1: unlimited
  bool has_bulk = false;               ///< groups that are large enough to be written directly
  bool favours_small_commits = false;  ///< most transactions can be committed in one frame
  bool runs_job = false;       ///< the `Producer` has a table, and consumed input is deleted
  bool has_user_data = false;  ///< in the settings of the own logs
  bool background = false;
  bool journalled = false;      ///< the simulated file system keeps name changes in order
  std::size_t tiered_logs = 0;  ///< the first logs; they use the bucket, and are never compacted
  std::size_t replicas = 0;     ///< of the replicated log, each on its own node
  bool corrupts = false;
  bool maintains = false;  ///< retention, compaction and uploads run in the background
  bool ages = false;       ///< the run lasts for days
  bool is_member = false;  ///< of a cluster: `verify_identity`, and `sole_writer` for its own logs
  bool has_future_timestamps = false;       ///< in many batches, and a retention by age
  std::uint64_t follow_percent = 60;        ///< of the appends and elections, a replica catches up
  std::int64_t retention_bytes = -1;        ///< of the own logs without a coordinator
  std::uint64_t crash_point_percent = 100;  ///< scales the odds of a crash state inside a step

  /// Without one, the disk takes no time and completes requests in any order.
  std::optional<SimSpeed> speed;

  bool has(std::string_view step) const { return weights.contains(step); }
  bool allows_outages() const { return !corrupts && replicas == 0; }
  bool has_bucket() const { return tiered_logs + replicas > 0; }
  std::size_t replicated_log() const { return logs; }
  std::size_t all_logs() const { return logs + 3; }
  bool is_internal(std::size_t log) const { return log > logs; }
  bool is_tiered(std::size_t log) const { return log < tiered_logs || log == logs; }
  /// Neither a coordinator nor the bucket depends on the records of the own logs from here on.
  std::size_t first_plain_log() const { return std::max(transactional_logs, tiered_logs); }
  bool is_plain(std::size_t log) const { return log >= first_plain_log() && log < logs; }
  TopicPartition name_of(std::size_t log) const;
  std::size_t number_of(const TopicPartition& name) const;
};

StoreSwarm draw_store_swarm(std::uint64_t seed, Subset subset);
/// The subset of a seed for which none was chosen.
Subset draw_subset(std::uint64_t seed);
std::vector<std::string_view> step_names();
std::string describe(const StoreSwarm& swarm);
LogOptions draw_log_options(const StoreSwarm& swarm, std::size_t log, sim::Random& random);
/// The size of a value in a run that has bulk data.
std::size_t draw_bulk_bytes(sim::Random& random);
Step draw_step(const StoreSwarm& swarm, sim::Random& random);
std::vector<Step> draw_steps(const StoreSwarm& swarm);

template <class T>
T one_of(sim::Random& random, std::initializer_list<T> values) {
  return values.begin()[random.below(values.size())];
}

/// From `first` to `last`, inclusive.
inline Offset draw_offset(Offset first, Offset last, sim::Random& random) {
  const Offset span = std::max<Offset>(last - first, 0);
  return first + static_cast<Offset>(random.below(static_cast<std::uint64_t>(span) + 1));
}

}  // namespace oncelog::torture::store_level
