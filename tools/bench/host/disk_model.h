// The time that a disk with limited bandwidth and IOPS takes for each request. No I/O, no clock.
#pragma once

#include <cstdint>
#include <string>

namespace oncelog::tools::bench {

/// A request counts as one I/O for each of these, rounded up, as on cloud volumes.
inline constexpr std::int64_t kBytesPerIo = 256 << 10;

/// A limit of 0 is absent.
struct DiskLimits {
  enum class Kind : std::uint8_t {
    /// Bandwidth and IOPS are separate budgets, and an idle disk saves up to 20 ms of each.
    kVolume,
    /// One head seeks and then transfers. A seek takes 1 / `iops`, and is not needed for a request
    /// that starts where the previous one ended.
    kHardDisk,
  };
  Kind kind = Kind::kVolume;
  std::int64_t mb_per_second = 0;  ///< of reads and writes together; 1 MB is 10^6 bytes
  std::int64_t iops = 0;
  std::int64_t latency_us = 0;  ///< added after admission; requests overlap during this time

  /// The time of a small random request on the idle disk, without the transfer.
  double access_us() const;
};

inline constexpr DiskLimits kCloudVolumeLimits{DiskLimits::Kind::kVolume, 125, 3000, 700};
/// 7,200 rpm: the latency is half a rotation.
inline constexpr DiskLimits kHardDiskLimits{DiskLimits::Kind::kHardDisk, 150, 120, 4200};

/// "125 MB/s, 3000 IOPS, 700 us per request"
std::string to_string(const DiskLimits& limits);

/// Admits reads and writes in the order of their arrival.
class DiskModel {
 public:
  explicit DiskModel(const DiskLimits& limits) : limits_(limits) {}

  /// Returns the time at which a request that arrives now completes. Completion times never
  /// decrease. REQUIRES: `now_ns` >= 0, and not below that of the previous call.
  std::int64_t admit(std::int64_t now_ns, std::int64_t position, std::int64_t bytes);

 private:
  std::int64_t admit_to_volume(std::int64_t now_ns, std::int64_t bytes);
  std::int64_t admit_to_hard_disk(std::int64_t now_ns, std::int64_t position, std::int64_t bytes);
  std::int64_t transfer_ns(std::int64_t bytes) const;
  std::int64_t ios_ns(std::int64_t count) const;

  const DiskLimits limits_;
  // The times up to which earlier requests have used the bandwidth and the IOPS.
  std::int64_t bandwidth_used_ns_ = INT64_MIN;
  std::int64_t iops_used_ns_ = INT64_MIN;
  std::int64_t head_position_ = -1;
};

}  // namespace oncelog::tools::bench
