// When the simulated disk finishes each request. It serves one at a time, in order of arrival.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/sim.h"

namespace oncelog::sim {

class DeviceTime {
 public:
  void set_speed(const SimSpeed& speed) { speed_ = speed; }
  bool is_limited() const { return speed_.has_value(); }

  /// Returns the time at which an operation that starts now ends.
  std::int64_t charge(SimOperationKind kind, const std::string& path, std::int64_t bytes,
                      std::int64_t now_ns) {
    if (!speed_) return now_ns;
    free_at_ns_ = std::max(free_at_ns_, now_ns);
    const auto serve = [this, speed = *speed_](std::int64_t size) {
      free_at_ns_ += speed.request_ns + size * 1'000 / speed.megabytes_per_second;
    };
    if (kind == SimOperationKind::kSync || kind == SimOperationKind::kStartWriteback) {
      if (const auto dirty = dirty_bytes_.extract(path)) serve(dirty.mapped());
    } else if (kind == SimOperationKind::kSyncFileSystem) {
      for (const auto& [name, size] : std::exchange(dirty_bytes_, {}))
        serve(size);
    } else if (kind == SimOperationKind::kSyncDirectory) {
      serve(0);
    } else {
      if (kind == SimOperationKind::kWrite) dirty_bytes_[path] += bytes;
      return now_ns;
    }
    return free_at_ns_;
  }

 private:
  std::optional<SimSpeed> speed_;
  std::int64_t free_at_ns_ = 0;
  std::map<std::string, std::int64_t> dirty_bytes_;  // by path
};

}  // namespace oncelog::sim
