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

DirectoryWatch::DirectoryWatch(Shard& shard, Clock& clock, const EventSink& events)
    : shard_(shard), clock_(clock), events_(events) {}

void DirectoryWatch::add(DataDir& root) {
  watched_.push_back(std::make_unique<Watched>(root));
  const bool had_reserve = root.reserve().was_there();
  watched_.back()->next_ns = clock_.monotonic_ns() + (had_reserve ? 0 : kFirstNs);
}

bool DirectoryWatch::tick(const LogRegistry& logs) {
  if (is_stopped_) return false;
  bool got_full = false;
  for (const std::unique_ptr<Watched>& one : watched_) {
    if (tell_of_space(*one, logs)) got_full = true;
    look_for_failures(*one, logs);
    write_checkpoints(*one);
    if (!one->is_busy && clock_.monotonic_ns() >= one->next_ns) look_after(*one);
  }
  return got_full;
}

void DirectoryWatch::stop(std::function<void()> then) {
  is_stopped_ = true;
  when_idle_ = std::move(then);
  if (busy_ == 0) std::exchange(when_idle_, nullptr)();
}

bool DirectoryWatch::tell_of_space(Watched& one, const LogRegistry& logs) {
  const bool is_full = one.root.reserve().is_full();
  if (is_full == one.is_full) return false;
  one.is_full = is_full;
  one.next_ns = std::min(one.next_ns, clock_.monotonic_ns() + kFullNs);
  events_.emit(is_full ? StoreEvent::Kind::kDiskFull : StoreEvent::Kind::kSpaceReturned, {},
               one.root.path() + (is_full ? ": the disk is full; appends are rejected"
                                          : ": space is available; appends are accepted"));
  for (const std::shared_ptr<LogCore>& log : logs.cores()) {
    if (log->is_in(one.root)) log->on_space_changed();
  }
  return is_full;
}

void DirectoryWatch::look_for_failures(Watched& one, const LogRegistry& logs) {
  const Status failure = one.root.failure();
  const std::uint64_t events =
      shard_.metrics().events(static_cast<std::size_t>(StoreEvent::Kind::kFailed));
  const bool is_healthy = failure.ok() && one.failed_logs == 0 && !one.root.is_doubtful() &&
                          !one.root.left_journal().is_there();
  if (std::exchange(one.failure_events, events) == events && is_healthy) return;
  std::size_t failed = 0;
  for (const std::shared_ptr<LogCore>& log : logs.cores()) {
    if (!log->is_in(one.root)) continue;
    const Status offline = failure.ok() ? one.root.left_journal().failure(log->name()) : failure;
    if (!offline.ok()) log->fail(offline.error());
    if (log->has_failed()) ++failed;
  }
  const bool is_new = failed > one.failed_logs || one.root.is_doubtful();
  one.failed_logs = failed;
  if (!is_new || one.is_suspect || !failure.ok()) return;
  one.is_suspect = true;
  one.next_ns = clock_.monotonic_ns();
}

/// A failure makes the directory doubtful, and the probe that follows repeats the write.
void DirectoryWatch::write_checkpoints(Watched& one) {
  if (one.is_busy || one.is_suspect || one.root.has_failed()) return;
  if (clock_.monotonic_ns() < one.next_checkpoint_ns || !one.root.dirty()) return;
  run(
      one, [&root = one.root] { return root.write(); },
      [this, &one](const Status&) {
        one.next_checkpoint_ns = clock_.monotonic_ns() + kCheckpointIntervalNs;
      });
}

void DirectoryWatch::look_after(Watched& one) {
  if (one.root.has_failed()) return;
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (one.is_suspect) {
    one.next_ns = now_ns + kProbeNs;
    run(
        one, [&root = one.root] { return root.probe(); },
        [this, &one](const Status& probed) { end_probe(one, probed); });
    return;
  }
  Reserve& reserve = one.root.reserve();
  if (reserve.is_whole() && !one.is_full) return;
  const std::int64_t held = reserve.held_bytes();
  run(
      one, [&reserve] { return reserve.take(); },
      [this, &one, &reserve, held](const Status&) {
        const bool has_grown = reserve.held_bytes() > held;
        const std::int64_t pause_ns = has_grown ? 0 : one.is_full ? kFullNs : kPauseNs;
        one.next_ns = clock_.monotonic_ns() + pause_ns;
      });
}

void DirectoryWatch::end_probe(Watched& one, const Status& probed) {
  if (probed.ok() || probed.error().code == ErrorCode::kDiskFull) {
    one.is_suspect = false;
    one.failed_probes = 0;
    return;
  }
  if (is_shortage(probed.error())) return;  // inconclusive: the directory is probed again
  if (++one.failed_probes < kProbesMax) return;
  one.root.fail(probed.error());
  events_.emit(StoreEvent::Kind::kDirectoryFailed, {},
               one.root.path() + ": the data directory is offline: " + to_string(probed.error()));
}

void DirectoryWatch::run(Watched& one, std::function<Status()> work,
                         std::function<void(Status)> then) {
  one.is_busy = true;
  ++busy_;
  const auto status = std::make_shared<Status>();
  shard_.background([status, work = std::move(work)] { *status = work(); },
                    [this, &one, status, then = std::move(then)] {
                      one.is_busy = false;
                      then(std::move(*status));
                      if (--busy_ == 0 && when_idle_) std::exchange(when_idle_, nullptr)();
                    });
}

}  // namespace oncelog
