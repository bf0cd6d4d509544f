// Accounts for the memory of the logs' write buffers (*tails*), and requests their writes.
//
// The buffers refer to batches in the frame memory (the *arena*), whose chunks are shared by all
// logs. A chunk is freed only when every log with a batch in it has been written. The simple
// design, to write when memory runs out, therefore makes all logs due at once, and appends stop
// until nearly all are written. Writing early avoids that, but makes the writes small, and wastes
// requests.
//
// So the writes are paced, oldest buffer first. Once the frame memory is 1/8 full, each frame adds
// to `writes_due_`, at a rate that completes one pass over all logs (a *lap*) while 3/4 of the
// memory fills. If the writes are late by a share x of a pass, the memory is 3/4 * (1 + x) full.
// The other constants follow from that. With 1,000 logs and 256 MiB, a frame of 1 MiB makes five
// writes due, and:
//
//   Late by  Writes due  Memory  Response
//   0        0           75%     writebacks are split as the I/O scheduler wants
//   1/32     33          77%     a buffer of up to one piece is written back in one request
//   1/24     42          78%     each frame waits for one write, and one more per further 1/24;
//                                each such step also lets one more writeback run concurrently
//   1/6      167         7/8     each frame waits for four; the memory is short, so buffers are
//                                written without waiting for the scheduler
//   1/3      333         full    appends wait
//
// 3/4 is a choice: it makes the writes large, and leaves 1/8 for lateness and 1/8 for the appends
// that arrive during an unscheduled burst. 1/24 divides the allowed lateness of 1/6 into four
// steps, so that appends slow down gradually. 1/32 comes just before the first step, so that the
// cheaper remedy is tried first. A step is at least `kPacedMax` writes, so with fewer than 192
// buffers it is more than 1/24.
//
// To check the values, run a steady load on many logs, below the device's bandwidth. If
// `is_memory_short` becomes true, which shows as recurring spikes of the append latency, 3/4 is too
// high or the responses come too late. If frames are delayed although the lateness would have
// passed by itself, they come too early. If the small writes use up the device's requests while
// memory is unused, 3/4 is too low.
//
// A buffer is also written when it reaches one piece, because larger writes gain little and
// delay frames; when the ring needs its entries' space; and when it is old (see `tick`).
//
// If BackgroundPace finds spare time, the lap is shortened by *early* writes. They count towards
// the usual lap, but are dropped when the device does not take them at once, so they are never late
// and no frame waits for them.
#include "storage/journal/tail_scheduler.h"

#include <cmath>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/tick.h"

namespace oncelog {
namespace {

/// At least two writes may be requested at once, so that one runs while the next is passed to the
/// writing thread.
constexpr std::size_t kRequestsMin = 2;
/// Passing writes to that thread takes a round of the commit pipeline, so small ones are passed in
/// greater numbers.
constexpr std::size_t kRequestsMax = 32;
constexpr std::size_t kBurstRequestsMax = 128;
/// The most paced writes and writebacks in flight: enough to keep the device busy, and few enough
/// that a syncfs finds little to write.
constexpr std::size_t kPacedMax = 8;
/// Each log's buffer should be written once while this share of the frame memory fills.
constexpr double kArenaLap = 0.75;
/// A restart reads this much of a journal in a quarter of a second, so no lap needs to be shorter.
constexpr std::int64_t kEarlyLapBytesMin = 32 << 20;
/// If more than this share of the buffers is overdue, their writebacks are no longer split.
constexpr double kLateLap = 1.0 / 32;
/// For each such share of the buffers that is overdue, the next frame waits for one write, up to
/// `kDelayingWritesMax`. It does not wait if no write has ended for `kStalledTicks`.
constexpr double kDelayingLap = 1.0 / 24;
constexpr int kDelayingWritesMax = 4;
constexpr int kStalledTicks = ticks_in_ms(150);
/// An entry that outlives two whole periods is written and synced during the next one. So a record
/// depends on the journal for at most three minutes.
constexpr int kAgePeriodTicks = ticks_in_ms(45'000);
/// The part of a period over which the writes of old tails are spread.
constexpr double kAgeWriteTicks = ticks_in_ms(40'000);

/// The number of overdue writes for which a frame waits for one.
double lateness_step(std::size_t tails) {
  return std::max<double>(kPacedMax, kDelayingLap * static_cast<double>(tails));
}

}  // namespace

void TailScheduler::update_pace(const DeviceCost& cost) {
  pace_.update(cost, is_urgent() || is_draining_ ? 1 : writes_due_ / lateness_step(tails_.size()));
}

void TailScheduler::set_first_unwritten(JournalLog& log, std::uint64_t frame) {
  if (log.first_unwritten_ == frame) return;
  const auto is_old = [this](std::uint64_t first) {
    return first != 0 && first < ages_.old_before;
  };
  if (is_old(log.first_unwritten_) && !is_old(frame)) --ages_.old_tails_left;
  if (log.first_unwritten_ != 0) tails_.erase({log.first_unwritten_, &log});
  log.first_unwritten_ = frame;
  if (frame != 0) tails_.insert({frame, &log});
}

void TailScheduler::set_memory(JournalLog& log, std::int64_t bytes) {
  memory_bytes_ += bytes - std::exchange(log.memory_bytes_, bytes);
  ONCELOG_ASSERT(memory_bytes_ >= 0);
  if (bytes >= pace_.piece_bytes() && !log.write_requested_ && !std::exchange(log.is_large_, true))
    large_.push_back(&log);
}

void TailScheduler::on_added(JournalLog& log, std::uint64_t frame, std::int64_t memory_bytes) {
  if (log.first_unwritten_ == 0) set_first_unwritten(log, frame);
  if (log.first_after_write_ == 0) log.first_after_write_ = frame;
  set_memory(log, memory_bytes);
}

void TailScheduler::on_write_begun(JournalLog& log, std::uint64_t rest) {
  log.first_after_write_ = rest == 0 ? 0 : std::max(rest, log.first_unwritten_);
}

void TailScheduler::on_write_done(JournalLog& log, std::int64_t memory_bytes) {
  if (std::exchange(log.write_requested_, false)) {
    --requests_;
    requested_bytes_ -= log.requested_bytes_;
  }
  writes_since_frame_ = std::min(writes_since_frame_ + 1, kDelayingWritesMax);
  ticks_since_write_ = 0;
  set_first_unwritten(log, log.first_after_write_);
  set_memory(log, memory_bytes);
}

void TailScheduler::remove(JournalLog& log) {
  on_write_begun(log, 0);
  on_write_done(log, 0);
}

/// Makes the frame's share of a pass over all logs due.
void TailScheduler::on_frame(std::int64_t bytes, std::int64_t ring_bytes) {
  writes_since_frame_ = 0;
  if (arena_bytes_ <= arena_bytes_max_ / 8) return;
  const auto tails = static_cast<double>(tails_.size());
  const double lap_bytes = kArenaLap * static_cast<double>(arena_bytes_max_);
  writes_due_ = std::min(writes_due_ + tails * static_cast<double>(bytes) / lap_bytes, tails);

  const auto early_lap_bytes = static_cast<double>(std::max(
      std::ssize(tails_) * pace_.early_bytes(), std::min(kEarlyLapBytesMin, ring_bytes / 2)));
  const bool is_early = pace_.early_bytes() > 0 && early_lap_bytes < lap_bytes &&
                        2 * static_cast<double>(arena_bytes_) >= early_lap_bytes;
  const double early = early_writes_ + tails * static_cast<double>(bytes) / early_lap_bytes;
  early_writes_ = is_early ? std::min<double>(early, kPacedMax) : 0;
}

void TailScheduler::tick(std::uint64_t next_frame) {
  ticks_since_write_ = std::min(ticks_since_write_ + 1, kStalledTicks);
  if (++ages_.ticks == kAgePeriodTicks) {
    const std::int64_t old = std::ranges::count_if(
        tails_, [this](const auto& tail) { return tail.frame < ages_.recent_before; });
    ages_ = {next_frame, ages_.recent_before, ages_.old_before, old, old};
  }
  // Only the old buffers that exceed an even pace become due. The writes that free memory also take
  // the oldest buffers first, and often keep that pace by themselves.
  const double allowed =
      static_cast<double>(ages_.old_tails) * std::max(0.0, 1 - ages_.ticks / kAgeWriteTicks);
  const double late = static_cast<double>(ages_.old_tails_left) - allowed;
  writes_due_ = std::max(writes_due_, late - static_cast<double>(requests_));
}

bool TailScheduler::delays_frame() const {
  const bool is_writing = requests_ > 0 || writebacks_done_ < writebacks_begun_;
  if (!is_writing || ages_.ticks == 0 || ticks_since_write_ == kStalledTicks) return false;
  return writes_since_frame_ < delaying_writes();
}

int TailScheduler::delaying_writes() const {
  return std::min(static_cast<int>(writes_due_ / lateness_step(tails_.size())), kDelayingWritesMax);
}

/// The memory is short at 7/8. The rest is for the appends that arrive during the writes.
bool TailScheduler::is_memory_short() const {
  return memory_bytes_ > memory_bytes_max_ - memory_bytes_max_ / 8 ||
         arena_bytes_ > arena_bytes_max_ - arena_bytes_max_ / 8;
}

/// Writebacks usually run one at a time, so if they are split into small requests, the device's
/// latency limits their rate. Once they are late, whole buffers are the lesser harm: they delay
/// commits much less than the burst that follows when the memory is short.
std::int64_t TailScheduler::piece_bytes_min() const {
  const bool is_behind = writes_due_ > 1 + kLateLap * static_cast<double>(tails_.size());
  return is_behind ? pace_.piece_bytes() : 0;
}

bool TailScheduler::may_request() const {
  const auto writebacks = static_cast<std::size_t>(writebacks_begun_ - writebacks_done_);
  // Small pieces that start together would reach the device as a large one.
  const std::size_t paced_max =
      is_written_before(write_before_) ? pace_.share_of(kPacedMax) : kPacedMax;
  if (is_paced() && requests_ + writebacks >= paced_max) return false;
  // When the writes are late, request as many as pacing allows. A busy shard has few rounds per
  // frame, so with only a few writes in each, frames would wait although the device has time.
  if (is_paced() && piece_bytes_min() > 0) return true;
  const std::size_t requests_max = writes_bursts() ? kBurstRequestsMax : kRequestsMax;
  return requests_ < kRequestsMin ||
         (requests_ < requests_max && requested_bytes_ < pace_.piece_bytes());
}

/// During bursts, small buffers that are due may wait, unless something waits for them.
///
/// With many callers, they wait for one frame if the previous frame was followed by writes, because
/// waking the writing thread costs as much as a write.
///
/// A piece of any size delays one commit of a lone caller. So its buffers wait until they add up to
/// a burst, or 1/16 of all are due. Their bytes are estimated: the due buffers are the oldest,
/// which have about twice the mean size.
bool TailScheduler::awaits_burst(std::uint64_t durable_frame) const {
  if (!writes_bursts() || is_urgent() || !large_.empty() || !is_written_before(write_before_))
    return false;
  const double part = writes_due_ / static_cast<double>(tails_.size() + 1);
  if (!pace_.has_lone_caller()) return part < kLateLap && durable_frame == last_request_frame_ + 1;
  return part < 2 * kLateLap &&
         2 * part * static_cast<double>(memory_bytes_) < static_cast<double>(pace_.piece_bytes());
}

JournalLog* TailScheduler::next_due(std::uint64_t durable_frame) {
  const bool needs_memory = is_memory_short() || writes_due_ >= 1;
  for (const JournalLog::ByFrame& tail : tails_) {
    if (tail.frame > durable_frame || (!needs_memory && tail.frame >= write_before_)) break;
    if (!tail.log->write_requested_) return tail.log;
  }
  while (!large_.empty()) {
    JournalLog* const log = large_.front();
    if (log->first_unwritten_ > durable_frame) break;
    large_.pop_front();
    log->is_large_ = false;
    if (!log->write_requested_ && log->memory_bytes_ >= pace_.piece_bytes()) return log;
  }
  return nullptr;
}

/// A sidecar covers all that its log has accepted. A log with an entry in an unfinished frame would
/// need a second write for that, so it keeps its turn until later.
JournalLog* TailScheduler::next_early(std::uint64_t durable_frame) const {
  const auto writebacks = static_cast<std::size_t>(writebacks_begun_ - writebacks_done_);
  if (requests_ + writebacks >= kPacedMax / 2 || writes_due_ >= 1 + std::floor(early_writes_) ||
      is_urgent() || is_draining_ || !is_written_before(write_before_))
    return nullptr;
  std::size_t skipped = 0;
  for (const JournalLog::ByFrame& tail : tails_) {
    if (!tail.log->write_requested_ && tail.log->last_frame_ <= durable_frame) return tail.log;
    if (++skipped == kRequestsMax) break;
  }
  return nullptr;
}

void TailScheduler::request_write(JournalLog& log, bool is_early) {
  ONCELOG_ASSERT(log.is_healthy());
  log.write_requested_ = true;
  ++requests_;
  log.requested_bytes_ = log.memory_bytes_;
  requested_bytes_ += log.memory_bytes_;
  writes_due_ = std::max(writes_due_ - 1, 0.0);
  log.client()->write_tail();
  if (log.is_healthy() && !is_draining_) log.client()->on_tail_requested(is_early);
}

void TailScheduler::run(std::uint64_t durable_frame) {
  while (early_writes_ >= 1) {
    JournalLog* const log = next_early(durable_frame);
    if (log == nullptr) break;
    early_writes_ -= 1;
    request_write(*log, true);
  }
  // An early write that is about to start will also be the one that is due.
  const bool has_due = writes_due_ >= 1 + std::floor(early_writes_) || !large_.empty() ||
                       is_memory_short() || !is_written_before(write_before_);
  if (!has_due || awaits_burst(durable_frame)) return;
  while (may_request()) {
    JournalLog* const log = next_due(durable_frame);
    if (log == nullptr) return;
    last_request_frame_ = durable_frame;
    request_write(*log, false);
  }
}

}  // namespace oncelog
