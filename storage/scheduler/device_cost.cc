// Divides the time for which a device was busy between its bytes and its requests.
#include "storage/scheduler/device_cost.h"

#include <utility>

namespace oncelog {
namespace {

/// Longer than the bursts that a volume allows above its limits.
constexpr std::int64_t kCostPeriodNs = 100'000'000;
constexpr std::int64_t kCostPeriodRequests = 4;
/// A lower throughput is put down to the requests. It is what seeks look like at first.
constexpr double kBandwidthMin = 40e6;
/// Smaller requests say little about the bandwidth.
constexpr double kTransferBytesMin = 64 << 10;
constexpr double kRequestNsMin = 5e3;
constexpr double kRequestNsMax = 50e6;
/// The part of the way to a period's result that an estimate moves.
constexpr double kEstimateStep = 1.0 / 4;
/// The same for a bandwidth that the period could not confirm.
constexpr double kUnconfirmedStep = 1.0 / 32;
/// Limit the effect of one stall, but let a slow device show itself in its first period.
constexpr double kRiseMax = 4;
constexpr double kBelievedRequestNs = 4e6;

}  // namespace

void DeviceCostMeter::on_transfer(std::int64_t bytes) {
  if (bytes == 0) return;
  requests_.fetch_add(1, std::memory_order_relaxed);
  bytes_.fetch_add(bytes, std::memory_order_relaxed);
}

void DeviceCostMeter::on_busy(std::int64_t begun_ns, std::int64_t ended_ns) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock()) return;  // another thread reports work that has ended at the same time
  if (busy_until_ns_ - begun_ns_ >= kCostPeriodNs && requests_ >= kCostPeriodRequests) end_period();
  if (ended_ns <= busy_until_ns_) return;
  busy_ns_ += ended_ns - std::max(begun_ns, busy_until_ns_);
  busy_until_ns_ = ended_ns;
}

void DeviceCostMeter::end_period() {
  const auto requests = static_cast<double>(requests_.exchange(0));
  const auto bytes = static_cast<double>(bytes_.exchange(0));
  const auto busy_ns = static_cast<double>(std::exchange(busy_ns_, 0));
  const auto period_ns =
      static_cast<double>(busy_until_ns_ - std::exchange(begun_ns_, busy_until_ns_));
  auto bandwidth = static_cast<double>(bytes_per_second_);
  auto request_ns = static_cast<double>(request_ns_);

  // Caches and burst credits make single requests fast, so only a sustained rate counts as proof.
  const double sustained = bytes * 1e9 / period_ns;
  const double proven = std::max(sustained, static_cast<double>(DeviceCost().bytes_per_second));
  double measured = bandwidth;
  if (bytes / requests > std::max(kTransferBytesMin, request_ns * bandwidth / 1e9)) {
    const double transfer_ns = std::max(busy_ns - requests * request_ns, 1.0);
    measured = std::clamp(bytes * 1e9 / transfer_ns, kBandwidthMin, proven);
    bandwidth += kEstimateStep * (measured - bandwidth);
  } else {
    bandwidth += (sustained > bandwidth ? kEstimateStep : kUnconfirmedStep) * (proven - bandwidth);
  }
  const double rest_ns = (busy_ns - bytes * 1e9 / measured) / requests;
  const double rest_ns_max = std::clamp(kRiseMax * request_ns, kBelievedRequestNs, kRequestNsMax);
  request_ns += kEstimateStep * (std::clamp(rest_ns, kRequestNsMin, rest_ns_max) - request_ns);
  bytes_per_second_ = static_cast<std::int64_t>(bandwidth);
  request_ns_ = static_cast<std::int64_t>(request_ns);
}

}  // namespace oncelog
