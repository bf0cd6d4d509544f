// Accounts for the memory of tails, and requests their writes.
#include "storage/journal/tail_scheduler.h"

#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

/// One write runs while the next is handed over.
constexpr std::size_t kRequestsMin = 2;
/// Small writes are handed over in greater numbers, because a handover takes a round.
constexpr std::size_t kRequestsMax = 32;
constexpr std::size_t kBurstRequestsMax = 128;
/// Enough to keep the device busy, and few enough that a syncfs finds little to write.
constexpr std::size_t kPacedMax = 8;
/// The part of the arena that fills up while each tail is written once.
constexpr double kArenaLap = 0.75;
/// The part of a lap by which the writes may be late. The memory is short at about a sixth.
constexpr double kLateLap = 1.0 / 32;
/// A frame waits for one write for each such part, up to a limit, unless the writes have stalled.
constexpr double kDelayingLap = 1.0 / 24;
constexpr int kDelayingWritesMax = 4;
constexpr int kStalledTicks = 3;
constexpr int kAgePeriodTicks = 900;
/// The part of a period over which the writes of old tails are spread.
constexpr double kAgeWriteTicks = 800;

}  // namespace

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
  if (bytes >= large_bytes_ && !log.write_requested_ && !std::exchange(log.is_large_, true))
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

/// Nearly every busy log has batches in the oldest chunk. Waiting until that chunk is needed would
/// make all of them due at once.
void TailScheduler::on_frame(std::int64_t bytes) {
  writes_since_frame_ = 0;
  if (arena_bytes_ <= arena_bytes_max_ / 8) return;
  const auto tails = static_cast<double>(tails_.size());
  const double laps =
      static_cast<double>(bytes) / (kArenaLap * static_cast<double>(arena_bytes_max_));
  writes_due_ = std::min(writes_due_ + laps * tails, tails);
}

void TailScheduler::tick(std::uint64_t next_frame) {
  ticks_since_write_ = std::min(ticks_since_write_ + 1, kStalledTicks);
  if (++ages_.ticks == kAgePeriodTicks) {
    const std::int64_t old = std::ranges::count_if(
        tails_, [this](const auto& tail) { return tail.frame < ages_.recent_before; });
    ages_ = {next_frame, ages_.recent_before, ages_.old_before, old, old};
  }
  // The writes that free memory take the oldest tails too, and often suffice.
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
  const double step =
      std::max<double>(kPacedMax, kDelayingLap * static_cast<double>(tails_.size()));
  return std::min(static_cast<int>(writes_due_ / step), kDelayingWritesMax);
}

/// The remaining eighth is for the appends that arrive during the writes.
bool TailScheduler::is_memory_short() const {
  return memory_bytes_ > memory_bytes_max_ - memory_bytes_max_ / 8 ||
         arena_bytes_ > arena_bytes_max_ - arena_bytes_max_ / 8;
}

/// Writebacks run one at a time, so the device's latency limits the rate of small pieces. Whole
/// tails delay commits much less than the burst that follows once the memory is short.
std::int64_t TailScheduler::piece_bytes_min() const {
  const bool is_behind = writes_due_ > 1 + kLateLap * static_cast<double>(tails_.size());
  return is_behind ? large_bytes_ : 0;
}

bool TailScheduler::may_request() const {
  const auto writebacks = static_cast<std::size_t>(writebacks_begun_ - writebacks_done_);
  if (is_paced() && requests_ + writebacks >= kPacedMax) return false;
  // A busy shard has few rounds per frame. With a few writes in each, frames would wait for the
  // handovers although the device has time.
  if (is_paced() && piece_bytes_min() > 0) return true;
  const std::size_t requests_max = writes_bursts() ? kBurstRequestsMax : kRequestsMax;
  return requests_ < kRequestsMin || (requests_ < requests_max && requested_bytes_ < large_bytes_);
}

/// Small tails that are due wait until they make a burst, unless something waits for them. They are
/// the oldest ones, which have about twice the mean size.
bool TailScheduler::awaits_burst() const {
  if (!writes_bursts() || is_urgent() || !large_.empty() || !is_written_before(write_before_))
    return false;
  const double part = writes_due_ / static_cast<double>(tails_.size() + 1);
  return part < 2 * kLateLap &&
         2 * part * static_cast<double>(memory_bytes_) < static_cast<double>(large_bytes_);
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
    if (!log->write_requested_ && log->memory_bytes_ >= large_bytes_) return log;
  }
  return nullptr;
}

void TailScheduler::run(std::uint64_t durable_frame) {
  if (awaits_burst()) return;
  while (may_request()) {
    JournalLog* const log = next_due(durable_frame);
    if (log == nullptr) return;
    ONCELOG_ASSERT(log->is_healthy());
    log->write_requested_ = true;
    ++requests_;
    log->requested_bytes_ = log->memory_bytes_;
    requested_bytes_ += log->memory_bytes_;
    writes_due_ = std::max(writes_due_ - 1, 0.0);
    log->client()->write_tail();
  }
}

}  // namespace oncelog
