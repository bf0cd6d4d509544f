// Refills the reserve, writes checkpoints and probes for disk failure.
#include "txn/store/directory_watch.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/shortage.h"

namespace oncelog {
namespace {

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kFirstRefillNs = 2'000 * kMs;   // a short-lived store writes no reserve
constexpr std::int64_t kFullRetryNs = 200 * kMs;       // between checks of a full disk
constexpr std::int64_t kRefillRetryNs = 10'000 * kMs;  // between checks of space and inodes
constexpr std::int64_t kProbeNs = 1'000 * kMs;
constexpr std::int64_t kCheckpointIntervalMinNs = 1'000 * kMs;
constexpr std::int64_t kCheckpointIntervalMaxNs = 5'000 * kMs;
constexpr std::int64_t kCheckpointIntervalRequests = 1'000;  // a write takes about ten
constexpr std::size_t kProbesMax = 3;

std::int64_t first_refill_ns(const Reserve& reserve) {
  return reserve.existed() || reserve.is_urgent() ? 0 : kFirstRefillNs;
}

}  // namespace

DirectoryWatch::DirectoryWatch(DataDir& data_dir, Shard& shard, const EventSink& events)
    : data_dir_(data_dir),
      shard_(shard),
      clock_(shard.io().clock()),
      events_(events),
      next_ns_(clock_.monotonic_ns() + first_refill_ns(data_dir.reserve())) {}

void DirectoryWatch::tick() {
  if (is_stopped_) return;
  report_space();
  const bool repeats_write =
      data_dir_.last_write_failed() && clock_.monotonic_ns() >= write_failures_.retry_ns();
  if ((data_dir_.take_probe_request() || repeats_write) && !is_suspect_) {
    is_suspect_ = true;
    next_ns_ = clock_.monotonic_ns();
  }
  write_checkpoints();
  if (!is_busy_ && (clock_.monotonic_ns() >= next_ns_ || has_demand_risen())) probe_or_refill();
}

bool DirectoryWatch::has_demand_risen() const {
  const Reserve& reserve = data_dir_.reserve();
  return !is_suspect_ &&
         (reserve.whole_bytes() > demanded_bytes_ || reserve.whole_spares() > demanded_spares_);
}

void DirectoryWatch::stop(std::function<void()> then) {
  is_stopped_ = true;
  when_idle_ = std::move(then);
  if (!is_busy_) std::exchange(when_idle_, nullptr)();
}

/// The state can change twice between two ticks. A listener may have seen the state in between,
/// through `Store::data_dirs`, and then waits for the event that ends it. So each new shortage is
/// reported by its count, even if it is over, and so is the end of the one before.
void DirectoryWatch::report_space() {
  const Reserve& reserve = data_dir_.reserve();
  const std::uint64_t times_full = reserve.times_full();
  if (std::exchange(times_full_, times_full) != times_full) {
    report_full(false);
    report_full(true);
  }
  if (!reserve.is_full()) report_full(false);
}

void DirectoryWatch::report_full(bool is_full) {
  if (is_full == is_full_) return;
  is_full_ = is_full;
  next_ns_ = std::min(next_ns_, clock_.monotonic_ns() + kFullRetryNs);
  events_.emit(is_full ? StoreEvent::Kind::kDiskFull : StoreEvent::Kind::kSpaceReturned, {},
               data_dir_.path() + (is_full ? ": the disk is full; appends are rejected"
                                           : ": space is available; appends are accepted"));
}

/// A failure triggers a probe, which repeats the write.
void DirectoryWatch::write_checkpoints() {
  if (is_busy_ || is_suspect_ || data_dir_.has_failed()) return;
  if (clock_.monotonic_ns() < next_checkpoint_ns_ || !data_dir_.dirty()) return;
  run([&data_dir = data_dir_] { return data_dir.write(); },
      [this](const Status&) {
        const std::int64_t interval_ns =
            kCheckpointIntervalRequests * data_dir_.meter().cost().request_ns;
        next_checkpoint_ns_ =
            clock_.monotonic_ns() +
            std::clamp(interval_ns, kCheckpointIntervalMinNs, kCheckpointIntervalMaxNs);
      });
}

void DirectoryWatch::probe_or_refill() {
  if (data_dir_.has_failed()) return;
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (is_suspect_) {
    next_ns_ = now_ns + kProbeNs;
    run([&data_dir = data_dir_] { return data_dir.probe(); },
        [this](const Status& probed) { end_probe(probed); });
    return;
  }
  Reserve& reserve = data_dir_.reserve();
  demanded_bytes_ = reserve.whole_bytes();
  demanded_spares_ = reserve.whole_spares();
  if (demanded_bytes_ == 0 && !is_full_) return;
  const std::int64_t held = reserve.held_bytes();
  const std::int64_t spares = reserve.held_spares();
  run([&reserve] { return reserve.refill(); },
      [this, &reserve, held, spares](const Status& refilled) {
        report_refill(refilled);
        const bool has_grown = reserve.held_bytes() > held || reserve.held_spares() > spares;
        const std::int64_t pause_ns = has_grown ? 0 : is_full_ ? kFullRetryNs : kRefillRetryNs;
        next_ns_ = clock_.monotonic_ns() + pause_ns;
      });
}

void DirectoryWatch::report_refill(const Status& refilled) {
  if (const std::int64_t lost = data_dir_.reserve().take_lost_bytes(); lost > 0) {
    events_.emit(StoreEvent::Kind::kWarning, {},
                 data_dir_.path() + ": replacing " + std::to_string(lost) +
                     " deleted bytes of oncelog.reserve*, which recovery needs on a full disk");
  }
  if (refilled.ok()) {
    refill_failures_ = FailureStreak();
  } else if (!refill_failures_.knows_cause(refilled.error())) {
    refill_failures_.add(refilled.error(), clock_.monotonic_ns(), {});
    events_.emit(StoreEvent::Kind::kWarning, {},
                 data_dir_.path() + ": cannot allocate the reserve, and will retry: " +
                     to_string(refilled.error()));
  }
}

/// Any other error takes the directory offline, which has an event of its own.
void DirectoryWatch::report_write(const Status& written) {
  if (written.ok()) {
    write_failures_ = FailureStreak();
    return;
  }
  const Error& error = written.error();
  if (error.code != ErrorCode::kDiskFull && !is_shortage(error)) return;
  const bool is_reported = write_failures_.knows_cause(error);
  write_failures_.add(error, clock_.monotonic_ns(), {kProbeNs / kMs, kProbeNs / kMs});
  if (is_reported) return;
  events_.emit(StoreEvent::Kind::kWarning, {},
               data_dir_.path() +
                   ": cannot save the offset checkpoints, and will retry: " + to_string(error));
}

void DirectoryWatch::end_probe(const Status& probed) {
  report_write(data_dir_.last_write_failed() ? probed : Status());
  if (probed.ok() || probed.error().code == ErrorCode::kDiskFull) {
    is_suspect_ = false;
    failed_probes_ = 0;
    return;
  }
  if (is_shortage(probed.error())) return;  // inconclusive: the directory is probed again
  if (++failed_probes_ < kProbesMax) return;
  data_dir_.fail(probed.error());
  events_.emit(StoreEvent::Kind::kDirectoryFailed, {},
               data_dir_.path() + ": the data directory is offline: " + to_string(probed.error()));
}

void DirectoryWatch::run(std::function<Status()> work, std::function<void(Status)> then) {
  ONCELOG_ASSERT(!is_busy_ && !is_stopped_);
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
