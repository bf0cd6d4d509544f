// The disk space that all repairs of a broker share. A repair needs the old files and their new
// copy at the same time, and must leave room for the replicas that are intact.
//
// On each file system, the repairs together may take the free space except for a quarter of it, or
// 1 GiB if that is less.
// THREADS  any thread. `claim`, `restore` and `find_overruns` block.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog::tools::broker {

/// The size of the segment files in a partition directory; 0 if it cannot be listed.
std::int64_t segment_bytes_in(FileSystem& files, const std::string& directory);

class RepairBudget {
 public:
  enum class Use : std::uint8_t { kSegment, kPartition };

  explicit RepairBudget(std::shared_ptr<Io> io) : io_(std::move(io)) {}

  /// Reserves `bytes` in the first of `directories` that has room, and returns that one. For a
  /// whole partition they are data directories. Replaces an earlier claim of `name`.
  /// REQUIRES: `directories` is not empty.
  /// Errors: kDiskFull if the repair must wait, and those of the file system.
  Result<std::string> claim(const TopicPartition& name, Use use, std::int64_t bytes,
                            const std::vector<std::string>& directories);
  /// Records the copy of a partition that has already started, whether or not it fits.
  void restore(const TopicPartition& name, std::int64_t bytes, const std::string& data_dir);
  /// Returns whether `name` had a claim.
  bool release(const TopicPartition& name);
  bool has_partition_copies() const;
  /// The copies that must pause, because half of the space that they should leave is used up. The
  /// leader's log may be larger than the damaged one, and other logs grow too.
  std::set<TopicPartition> find_overruns() const;

 private:
  struct Claim {
    Use use = Use::kSegment;
    std::int64_t bytes = 0;
    std::string directory;
    std::uint64_t device = 0;
  };
  using Claims = std::map<TopicPartition, Claim>;

  Claims claims() const;
  std::int64_t copied_bytes(const TopicPartition& name, const Claim& claim) const;
  Status check_room(const Claim& wanted) const;

  const std::shared_ptr<Io> io_;
  std::mutex admission_;      // held while a claim is decided
  mutable std::mutex mutex_;  // guards `claims_`, and is never held during I/O
  Claims claims_;
};

}  // namespace oncelog::tools::broker
