// Divides the time for which a device was busy between its bytes and its requests.
//
// The model is time = request cost + size / bandwidth. A period of at least 100 ms and four
// requests gives one mean size and one mean time: one equation for two unknowns. Fitting a line
// through several periods would need requests of different sizes, which a steady load does not
// supply. So each period corrects the bandwidth only as far as its requests are evidence of it. The
// time that the bytes do not explain then moves the request cost a quarter of the way.
//
// Caches and burst credits make single requests look fast. So the bandwidth rises only up to the
// *proven* rate: that of the whole period, idle time included, or the default of 125 MB/s if that
// is higher. The first branch of `end_period` that applies decides:
//
//      The period                                 The bandwidth moves
//   1  had requests of 224 KiB or more, whose     to the geometric mean of itself and their rate;
//      time was mostly transfer                   at most by half when it falls
//   2  sustained more than the estimate           1/4 of the way to that rate
//   3  had requests of at most 32 KiB, or did     1/32 of the way to the proven rate, so an
//      not prove the estimate                     estimate without evidence returns to the default
//   4  had other requests, which are ambiguous    1/32 of the way to twice itself if the request
//                                                 cost dominates, else to the recent rate of large
//                                                 requests; the proven rate caps either target
//
// The estimates settle because small requests show their cost almost whatever the bandwidth is, and
// large ones then show the bandwidth. Branch 4 pushes an ambiguous load towards one of those cases,
// through the routes and write sizes that follow from the estimates.
//
// On a hard disk with 8 ms seeks, frames of 4 KiB take branch 3. The bandwidth stays at 125 MB/s,
// and the request cost reaches 8 ms in about two seconds. Large writes then have 2 MB, so their
// time is mostly transfer, and branch 1 corrects the bandwidth if it is lower.
//
// On a volume that is throttled to 20 MB/s, groups of 64 KiB take over 3 ms and branch 4. The time
// is at first taken for a request cost, as on a hard disk. That sends the groups through the
// journal, whose large writes take branch 1. Within seconds the bandwidth falls to 20 MB/s, and the
// request cost falls with it, because the bytes now explain the time.
//
// The method needs that change of size. If all requests keep one size, the estimates predict their
// time correctly but may divide it wrongly: a hard disk that only gets requests of 256 KiB is taken
// for a slow volume without seeks.
#include "storage/scheduler/device_cost.h"

#include <cmath>
#include <utility>

namespace oncelog {
namespace {

/// A period must be longer than the bursts that a volume allows above its limits.
constexpr std::int64_t kCostPeriodNs = 100'000'000;
constexpr std::int64_t kCostPeriodRequests = 4;
/// Small requests say nothing about the bandwidth, and large ones little about their own cost. The
/// limits depend on no estimate, so that a wrong one cannot prevent its own correction.
constexpr double kSmallRequestBytes = 32 << 10;
constexpr double kLargeRequestBytes = 224 << 10;
/// The longest plausible seek. At most this much of a large request's time counts as its request
/// cost when the bandwidth is measured.
constexpr double kSeekNsMax = 16e6;
constexpr double kRequestNsMin = 5e3;
constexpr double kRequestNsMax = 50e6;
/// Each period moves an estimate this share of the way to the period's result.
constexpr double kEstimateStep = 1.0 / 4;
/// The smaller step for an estimate that the period could not confirm.
constexpr double kUnconfirmedStep = 1.0 / 32;
/// A period counts as at most four times slower than the estimates, so that one stall has little
/// effect. A request cost of up to 4 ms is always believed, so that a slow device shows in its
/// first period.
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
    // A request cost that is too high makes all writes large, and large writes cannot correct it.
    // So it decays by 1/32 per period, until smaller requests confirm it.
    rest_ns *= 1 - kUnconfirmedStep / kEstimateStep;
    bandwidth *= std::sqrt(std::max(measured / bandwidth, 1 / kRiseMax));
  } else if (sustained > bandwidth) {
    bandwidth += kEstimateStep * (sustained - bandwidth);
  } else if (size <= kSmallRequestBytes || bandwidth > proven) {
    bandwidth += kUnconfirmedStep * (proven - bandwidth);
  } else {
    // Either the bandwidth or the request cost could explain the time. Shift towards the one that
    // already explains more of it. If they stayed balanced, the routes would mix, and requests
    // would become neither small nor large enough to settle the question.
    const double goal = rest_ns > time_ns / 2 ? 2 * bandwidth : large_rate_;
    bandwidth += kUnconfirmedStep * (std::min(goal, proven) - bandwidth);
  }
  const double rest_ns_max = std::clamp(kRiseMax * request_ns, kBelievedRequestNs, kRequestNsMax);
  request_ns += kEstimateStep * (std::clamp(rest_ns, kRequestNsMin, rest_ns_max) - request_ns);
  bytes_per_second_ = static_cast<std::int64_t>(std::ceil(bandwidth));
  request_ns_ = static_cast<std::int64_t>(request_ns);
  const auto used = static_cast<double>(used_bytes_per_second_);
  used_bytes_per_second_ = static_cast<std::int64_t>(used + kEstimateStep * (sustained - used));
}

}  // namespace oncelog
