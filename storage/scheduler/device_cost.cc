// Divides the time for which a device was busy between its bytes and its requests.
#include "storage/scheduler/device_cost.h"

#include <cmath>
#include <utility>

namespace oncelog {
namespace {

/// Longer than the bursts that a volume allows above its limits.
constexpr std::int64_t kCostPeriodNs = 100'000'000;
constexpr std::int64_t kCostPeriodRequests = 4;
/// Small requests say nothing about the bandwidth, and large ones little about their own cost. The
/// limits depend on no estimate, so that a wrong one cannot prevent its own correction.
constexpr double kSmallRequestBytes = 32 << 10;
constexpr double kLargeRequestBytes = 224 << 10;
/// The longest seek. The rest of a large request's time is put down to its bytes.
constexpr double kSeekNsMax = 16e6;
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
  const double size = bytes / requests;
  const double time_ns = busy_ns / requests;
  const double transfer_ns = time_ns - std::min(request_ns, kSeekNsMax);
  double rest_ns = time_ns - size * 1e9 / bandwidth;
  if (size >= kLargeRequestBytes)
    large_rate_ =
        std::max(bytes * 1e9 / std::max(busy_ns, 1.0), std::min(large_rate_ * 7 / 8, bandwidth));
  if (size >= kLargeRequestBytes && transfer_ns > time_ns / 2) {
    const double measured = std::min(size * 1e9 / transfer_ns, proven);
    rest_ns = time_ns - size * 1e9 / measured;
    // A cost that is too high can keep all requests large. So it decays until smaller requests
    // confirm it.
    rest_ns *= 1 - kUnconfirmedStep / kEstimateStep;
    bandwidth *= std::sqrt(std::max(measured / bandwidth, 1 / kRiseMax));
  } else if (sustained > bandwidth) {
    bandwidth += kEstimateStep * (sustained - bandwidth);
  } else if (size <= kSmallRequestBytes || bandwidth > proven) {
    bandwidth += kUnconfirmedStep * (proven - bandwidth);
  } else {
    // Either cost could explain the time. The larger one gains, because near their balance the
    // routes mix, and requests become neither small nor large enough to settle the question.
    const double goal = rest_ns > time_ns / 2 ? 2 * bandwidth : large_rate_;
    bandwidth += kUnconfirmedStep * (std::min(goal, proven) - bandwidth);
  }
  const double rest_ns_max = std::clamp(kRiseMax * request_ns, kBelievedRequestNs, kRequestNsMax);
  request_ns += kEstimateStep * (std::clamp(rest_ns, kRequestNsMin, rest_ns_max) - request_ns);
  bytes_per_second_ = static_cast<std::int64_t>(std::ceil(bandwidth));
  request_ns_ = static_cast<std::int64_t>(request_ns);
}

}  // namespace oncelog
