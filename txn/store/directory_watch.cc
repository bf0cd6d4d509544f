// Reserves, full disks and failed ones.
#include "txn/store/directory_watch.h"

#include <algorithm>
#include <utility>

#include "storage/io/shortage.h"

namespace oncelog {
namespace {

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kFirstNs = 2'000 * kMs;   // a store that lives shorter writes no reserve
constexpr std::int64_t kFullNs = 200 * kMs;      // between two looks at a full disk
constexpr std::int64_t kPauseNs = 10'000 * kMs;  // when there is no space for a reserve
constexpr std::int64_t kProbeNs = 1'000 * kMs;
constexpr std::int64_t kCheckpointIntervalNs = 1'000 * kMs;
constexpr std::size_t kProbesMax = 3;

}  // namespace

DirectoryWatch::DirectoryWatch(DataDir& root, Shard& shard, const EventSink& events)
    : root_(root),
      shard_(shard),
      clock_(shard.io().clock()),
      events_(events),
      next_ns_(clock_.monotonic_ns() + (root.reserve().was_there() ? 0 : kFirstNs)) {}

void DirectoryWatch::tick() {
  if (is_stopped_) return;
  report_space();
  if ((root_.take_probe_request() || root_.is_doubtful()) && !is_suspect_) {
    is_suspect_ = true;
    next_ns_ = clock_.monotonic_ns();
  }
  write_checkpoints();
  if (!is_busy_ && clock_.monotonic_ns() >= next_ns_) look_after();
}

void DirectoryWatch::stop(std::function<void()> then) {
  is_stopped_ = true;
  when_idle_ = std::move(then);
  if (!is_busy_) std::exchange(when_idle_, nullptr)();
}

void DirectoryWatch::report_space() {
  const bool is_full = root_.reserve().is_full();
  if (is_full == is_full_) return;
  is_full_ = is_full;
  next_ns_ = std::min(next_ns_, clock_.monotonic_ns() + kFullNs);
  events_.emit(is_full ? StoreEvent::Kind::kDiskFull : StoreEvent::Kind::kSpaceReturned, {},
               root_.path() + (is_full ? ": the disk is full; appends are rejected"
                                       : ": space is available; appends are accepted"));
}

/// A failure makes the directory doubtful, and the probe that follows repeats the write.
void DirectoryWatch::write_checkpoints() {
  if (is_busy_ || is_suspect_ || root_.has_failed()) return;
  if (clock_.monotonic_ns() < next_checkpoint_ns_ || !root_.dirty()) return;
  run([&root = root_] { return root.write(); },
      [this](const Status&) {
        next_checkpoint_ns_ = clock_.monotonic_ns() + kCheckpointIntervalNs;
      });
}

void DirectoryWatch::look_after() {
  if (root_.has_failed()) return;
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (is_suspect_) {
    next_ns_ = now_ns + kProbeNs;
    run([&root = root_] { return root.probe(); },
        [this](const Status& probed) { end_probe(probed); });
    return;
  }
  Reserve& reserve = root_.reserve();
  if (reserve.is_whole() && !is_full_) return;
  const std::int64_t held = reserve.held_bytes();
  run([&reserve] { return reserve.take(); },
      [this, &reserve, held](const Status&) {
        const bool has_grown = reserve.held_bytes() > held;
        const std::int64_t pause_ns = has_grown ? 0 : is_full_ ? kFullNs : kPauseNs;
        next_ns_ = clock_.monotonic_ns() + pause_ns;
      });
}

void DirectoryWatch::end_probe(const Status& probed) {
  if (probed.ok() || probed.error().code == ErrorCode::kDiskFull) {
    is_suspect_ = false;
    failed_probes_ = 0;
    return;
  }
  if (is_shortage(probed.error())) return;  // inconclusive: the directory is probed again
  if (++failed_probes_ < kProbesMax) return;
  root_.fail(probed.error());
  events_.emit(StoreEvent::Kind::kDirectoryFailed, {},
               root_.path() + ": the data directory is offline: " + to_string(probed.error()));
}

void DirectoryWatch::run(std::function<Status()> work, std::function<void(Status)> then) {
  is_busy_ = true;
  const auto status = std::make_shared<Status>();
  shard_.background([status, work = std::move(work)] { *status = work(); },
                    [this, status, then = std::move(then)] {
                      is_busy_ = false;
                      then(std::move(*status));
                      if (when_idle_) std::exchange(when_idle_, nullptr)();
                    });
}

}  // namespace oncelog
