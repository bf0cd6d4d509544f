// The admission rules of a cloud volume and a hard disk.
#include "tools/bench/host/disk_model.h"

#include <algorithm>

#include "tools/common/text.h"

namespace oncelog::tools::bench {

double DiskLimits::access_us() const {
  const double seek_us = kind == Kind::kHardDisk && iops > 0 ? 1e6 / static_cast<double>(iops) : 0;
  return seek_us + static_cast<double>(latency_us);
}

std::string to_string(const DiskLimits& limits) {
  const auto limit = [](std::int64_t value) { return value > 0 ? text("{}", value) : "unlimited"; };
  return text("{} MB/s, {} {}, {} us per request", limit(limits.mb_per_second), limit(limits.iops),
              limits.kind == DiskLimits::Kind::kHardDisk ? "seeks/s" : "IOPS", limits.latency_us);
}

std::int64_t DiskModel::admit(std::int64_t now_ns, std::int64_t position, std::int64_t bytes) {
  const std::int64_t admitted_ns = limits_.kind == DiskLimits::Kind::kVolume
                                       ? admit_to_volume(now_ns, bytes)
                                       : admit_to_hard_disk(now_ns, position, bytes);
  return admitted_ns + limits_.latency_us * 1000;
}

std::int64_t DiskModel::admit_to_volume(std::int64_t now_ns, std::int64_t bytes) {
  constexpr std::int64_t kBurstNs = 20'000'000;
  const std::int64_t ios = (bytes + kBytesPerIo - 1) / kBytesPerIo;
  bandwidth_used_ns_ = std::max(bandwidth_used_ns_, now_ns - kBurstNs) + transfer_ns(bytes);
  iops_used_ns_ = std::max(iops_used_ns_, now_ns - kBurstNs) + ios_ns(ios);
  return std::max({now_ns, bandwidth_used_ns_, iops_used_ns_});
}

std::int64_t DiskModel::admit_to_hard_disk(std::int64_t now_ns, std::int64_t position,
                                           std::int64_t bytes) {
  const std::int64_t seek_ns = position == head_position_ ? 0 : ios_ns(1);
  head_position_ = position + bytes;
  bandwidth_used_ns_ = std::max(bandwidth_used_ns_, now_ns) + seek_ns + transfer_ns(bytes);
  return bandwidth_used_ns_;
}

std::int64_t DiskModel::transfer_ns(std::int64_t bytes) const {
  return limits_.mb_per_second > 0 ? bytes * 1000 / limits_.mb_per_second : 0;
}

std::int64_t DiskModel::ios_ns(std::int64_t count) const {
  return limits_.iops > 0 ? count * 1'000'000'000 / limits_.iops : 0;
}

}  // namespace oncelog::tools::bench
