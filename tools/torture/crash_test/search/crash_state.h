// Crash states of a trace: a crash point, and the unsynced operations that the disk loses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "oncelog/sim_disk.h"

#include "tools/torture/crash_test/trace/file_tree.h"
#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {

enum class LossKind : std::uint8_t {
  kWhole,
  kData,           ///< the file's new size is kept, with zeros
  kTail,           ///< from the boundary on, with the size
  kDataOfTail,     ///< from the boundary on
  kDataOfHead,     ///< before the boundary
  kDataOfMiddle,   ///< from the boundary to `end`
  kDataOfSectors,  ///< any subset of them, chosen by `seed`
};

struct Loss {
  std::size_t operation = 0;
  LossKind kind = LossKind::kWhole;
  std::int64_t boundary = 0;  ///< of a torn write: the position of a sector in the file
  std::int64_t end = 0;
  std::uint64_t seed = 0;
};

/// The parts of a change that a loss undoes, in order. There is at least one.
std::vector<sim::LostChange> lost_parts(const Operation& change, const Loss& loss);

struct CrashState {
  std::size_t point = 0;
  std::vector<Loss> losses = {};  ///< sorted by operation
};

/// The time for which each change of a trace is unsynced.
class Durability {
 public:
  Durability(const Trace& trace, MetadataMode ordering);

  /// The last crash point that can lose a change. The operation at that index makes it durable.
  std::size_t last_unsynced_point(std::size_t change) const { return last_unsynced_point_[change]; }
  CrashState losing_everything(std::size_t point) const;

 private:
  std::vector<std::size_t> last_unsynced_point_;  // 0 for other operations
};

/// Replays a trace up to any crash point. The trace must outlive it.
class Replayer {
 public:
  /// Adds a sync after each change from `synced_sites`.
  Replayer(const Trace& trace, MetadataMode ordering, std::set<std::uint64_t> synced_sites = {});

  FileTree crash(const CrashState& state);

 private:
  void seek(std::size_t point);

  const Trace& trace_;
  const std::set<std::uint64_t> synced_sites_;
  std::map<std::size_t, FileTree> checkpoints_;  // by crash point
  std::optional<FileTree> tree_;
  std::size_t point_ = 0;  // of `tree_`
};

}  // namespace oncelog::crash_test
