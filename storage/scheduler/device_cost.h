// Estimates what a device's requests cost, from the I/O that the store does anyway. Routing, the
// size of tails and the scheduler's pieces all follow from the result.
//
// METHOD  see device_cost.cc.
// THREADS  any thread. No call waits, because commits report here.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <mutex>

namespace oncelog {

/// A request occupies the device for `request_ns`, and for the transfer of its bytes. The defaults
/// apply until the device has been measured.
struct DeviceCost {
  std::int64_t bytes_per_second = 125'000'000;
  std::int64_t request_ns = 100'000;
  std::int64_t used_bytes_per_second = 0;  ///< by the recent load

  /// What the device could transfer instead of serving a request. The lower limits here and below
  /// stand for the file system's metadata and CPU time, which a faster device does not save.
  std::int64_t request_bytes() const {
    return std::clamp<std::int64_t>(bytes_per_second / 1'000 * request_ns / 1'000'000, 24 << 10,
                                    2 << 20);
  }
  /// The smallest piece of a background transfer; a multiple of 4 KiB.
  std::int64_t piece_bytes() const {
    return std::max<std::int64_t>(request_bytes() / 4096 * 4096, 64 << 10);
  }
  /// From this size, a write costs little more per byte than a larger one.
  std::int64_t large_bytes() const { return std::max<std::int64_t>(2 * piece_bytes(), 256 << 10); }
};

class DeviceCostMeter {
 public:
  /// One request has transferred these bytes.
  void on_transfer(std::int64_t bytes);
  /// The device had work during this time, which has just ended. The times may overlap.
  void on_busy(std::int64_t begun_ns, std::int64_t ended_ns);
  DeviceCost cost() const { return {bytes_per_second_, request_ns_, used_bytes_per_second_}; }

 private:
  void end_period();

  std::atomic<std::int64_t> bytes_per_second_{DeviceCost().bytes_per_second};
  std::atomic<std::int64_t> request_ns_{DeviceCost().request_ns};
  std::atomic<std::int64_t> used_bytes_per_second_{0};
  // Of the current period:
  std::atomic<std::int64_t> requests_{0};
  std::atomic<std::int64_t> bytes_{0};
  std::mutex mutex_;  // guards the rest
  std::int64_t begun_ns_ = 0;
  std::int64_t busy_until_ns_ = 0;
  std::int64_t busy_ns_ = 0;
  /// The bytes per second that large requests have recently reached, with their own cost.
  double large_rate_ = static_cast<double>(DeviceCost().bytes_per_second);
};

}  // namespace oncelog
