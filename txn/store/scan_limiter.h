// Limits the bytes that recovery would scan in a shard's logs, by saving the sidecars of those with
// the most. See docs/internals/recovery.md#the-limit-on-the-scan.
//
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>

namespace oncelog {

class LogRegistry;

class ScanLimiter {
 public:
  /// The data directory's limit is divided among its `shards`.
  explicit ScanLimiter(std::size_t shards);

  /// `appended_bytes` counts all appends of the shard.
  void tick(const LogRegistry& logs, std::int64_t appended_bytes);

 private:
  std::int64_t early_target_bytes() const;
  void save_largest(const LogRegistry& logs);

  const std::int64_t target_bytes_min_;
  // As of the last visit of the logs:
  std::int64_t target_bytes_;
  std::int64_t unsaved_bytes_ = 0;  // including the tails in memory
  std::int64_t appended_bytes_ = 0;
  std::int64_t log_count_ = 0;
  int ticks_ = 0;
};

}  // namespace oncelog
