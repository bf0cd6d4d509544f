// One reader thread of `oncelog bench fetch`.
#pragma once

#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "oncelog/log.h"

namespace oncelog::tools::bench {

struct FetchPlan {
  FetchRequest request;  ///< its offset is ignored
  Offset begin = 0;
  Offset end = 0;  ///< > `begin`
  bool random = false;
  bool renews_buffer = false;  ///< so that each fetch searches the index
  /// Files to evict from the page cache before each random fetch or sequential pass.
  std::vector<std::string> evicted;
  int sink = -1;  ///< the descriptor that file ranges are sent to
};

/// Unlike `drop_cached` it does not sync, which would flush the disk between fetches.
Status evict_clean_files(const std::vector<std::string>& paths);
/// Syncs and evicts the files of a partition directory, and returns the paths of its segments.
Result<std::vector<std::string>> evict_partition(const std::string& directory);
/// The bytes that this process has read from block devices, including readahead.
std::int64_t device_bytes_read();

class FetchCaller {
 public:
  /// Reader `index` of `count`. `log` and `plan` outlive it.
  FetchCaller(const Log& log, const FetchPlan& plan, std::int64_t index, std::int64_t count);

  /// Chooses the next offset and evicts. `run` returns any error.
  void prepare();
  Status run();
  std::int64_t bytes() const { return bytes_; }
  std::int64_t fetches() const { return fetches_; }

 private:
  Offset random_offset();

  const Log& log_;
  const FetchPlan& plan_;
  std::mt19937_64 random_;
  Offset begin_;
  Offset end_;
  FetchRequest request_;
  FetchBuffer buffer_;
  Status prepared_;
  std::int64_t bytes_ = 0;
  std::int64_t fetches_ = 0;
};

}  // namespace oncelog::tools::bench
