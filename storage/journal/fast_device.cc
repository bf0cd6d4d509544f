// Enters and leaves the mode for fast devices.
#include "storage/journal/fast_device.h"

#include <algorithm>
#include <utility>

namespace oncelog {
namespace {

/// Local flash commits in about 0.1 ms. A volume with 3,000 IOPS needs at least 0.33 ms.
constexpr std::int64_t kQuickCommitNs = 300'000;
/// A frame is allowed its transfer at 1 GB/s in addition, so that large frames can be quick too.
constexpr std::int64_t kTransferNsPerByte = 1;
/// The time that a device with 260 MB/s needs for one burst.
constexpr std::int64_t kDelayedCommitNs = 4'000'000;
constexpr int kDelayingBurstsMax = 4;
constexpr int kHarmlessBurstsToForget = 256;
constexpr std::int64_t kLastBackoffNs = 1'024'000'000'000;

}  // namespace

void FastDevice::on_commit(std::int64_t bytes, std::int64_t begun_ns, std::int64_t ended_ns) {
  const std::int64_t latency_ns =
      std::max<std::int64_t>(ended_ns - begun_ns - bytes * kTransferNsPerByte, 0);
  now_ns_ = ended_ns;
  // The minimum doubles in 180 commits unless a quick one confirms it.
  best_ns_ = std::min(latency_ns, best_ns_ + best_ns_ / 256 + 100);
  if (is_fast_ && latency_ns > kDelayedCommitNs) is_burst_delaying_ = true;
  is_fast_ = best_ns_ < kQuickCommitNs && ended_ns >= backoff_end_ns_;
}

/// A write returns before the device has its bytes, so a burst is judged when the next one has been
/// written.
void FastDevice::on_tail(std::int64_t bytes) {
  if (!is_fast_) return;
  burst_bytes_ += bytes;
  if (burst_bytes_ < kBurstBytes) return;
  burst_bytes_ = 0;
  if (!std::exchange(is_burst_delaying_, false)) {
    delaying_bursts_ = std::max(delaying_bursts_ - 1, 0);
    harmless_bursts_ = std::min(harmless_bursts_ + 1, kHarmlessBurstsToForget);
    if (harmless_bursts_ == kHarmlessBurstsToForget) backoff_ns_ = kFirstBackoffNs;
  } else if (++delaying_bursts_ == kDelayingBurstsMax) {
    is_fast_ = false;
    delaying_bursts_ = harmless_bursts_ = 0;
    backoff_end_ns_ = now_ns_ + backoff_ns_;
    backoff_ns_ = std::min(4 * backoff_ns_, kLastBackoffNs);
  }
}

}  // namespace oncelog
