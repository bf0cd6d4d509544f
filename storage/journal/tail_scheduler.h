// Decides when the logs of a shard write their tails, the batches that are only in the journal and
// in memory. A tail is written when it is large or old, or its memory or journal space is needed. A
// write is followed by its writeback through the I/O scheduler, and few of those are pending at
// once. While appends are about to wait for the tails, they are written without waiting for the
// device.
//
// BackgroundPace decides what is large. Under a heavy load, a fast device gets the tails in
// *bursts* instead: each is written whole, and with many logs it bypasses the scheduler. A slower
// device with spare time gets them early, which shortens a restart.
//
// THREADS  the shard's driver only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>

#include "storage/journal/background_pace.h"
#include "storage/journal/journal_limits.h"
#include "storage/journal/journal_log.h"
#include "storage/scheduler/device_cost.h"

namespace oncelog {

class TailScheduler {
 public:
  /// The disk has room for `allowed_bytes` of tails.
  void set_limits(std::int64_t memory_bytes_max, std::int64_t allowed_bytes) {
    memory_bytes_max_ = std::min(memory_bytes_max, allowed_bytes);
    arena_bytes_max_ = std::max(memory_bytes_max, kArenaBytesMin);
  }
  /// Chooses the size of background work for a round.
  void update_pace(const DeviceCost& cost);
  BackgroundPace& pace() { return pace_; }
  bool writes_bursts() const { return pace_.is_burst(); }
  std::int64_t memory_bytes() const { return memory_bytes_; }
  /// Whether a tail may grow, after others have grown by `added_bytes`.
  bool has_memory(std::int64_t added_bytes = 0) const {
    return memory_bytes_ + added_bytes < memory_bytes_max_ && arena_bytes_ < arena_bytes_max_;
  }
  /// The frames that tails keep in memory. They include the batches of tails that were written.
  void set_arena_bytes(std::int64_t bytes) { arena_bytes_ = bytes; }
  /// A frame of this size was added to the arena.
  void on_frame(std::int64_t bytes, std::int64_t ring_bytes);
  /// The log has added an entry to `frame`, and its tail now takes `memory_bytes`.
  void on_added(JournalLog& log, std::uint64_t frame, std::int64_t memory_bytes);
  /// A write may cover only part of the buffer. The remaining entries are in frame `rest` or later;
  /// `rest` is 0 if none remain.
  static void on_write_begun(JournalLog& log, std::uint64_t rest);
  /// Called after every successful tail write, whether or not this class requested it.
  void on_write_done(JournalLog& log, std::int64_t memory_bytes);
  /// The log has failed. Its tail no longer counts, because it will not be written.
  void remove(JournalLog& log);
  /// The log's entries that await a segment write are in this frame or later; 0 if there are none.
  static std::uint64_t first_unwritten(const JournalLog& log) { return log.first_unwritten_; }

  /// Has the tails with entries before `frame` written.
  void write_before(std::uint64_t frame) { write_before_ = std::max(write_before_, frame); }
  /// Withdraws that request. The writes that have begun continue.
  void cancel_write_before() { write_before_ = 0; }
  bool is_written_before(std::uint64_t frame) const {
    return tails_.empty() || tails_.begin()->frame >= frame;
  }

  /// About every 50 ms. A frame is left alone for a whole period of 45 s. The tails that still have
  /// its entries are written at an even pace in the next period, after which the frame is overdue.
  void tick(std::uint64_t next_frame);
  /// The entries of earlier frames should be synced in their segments now.
  std::uint64_t overdue_before() const { return ages_.overdue_before; }
  /// Whether appends are about to wait for the tails.
  bool is_urgent() const { return lacks_ring_space_ || is_memory_short(); }
  void set_lacks_ring_space(bool lacks) { lacks_ring_space_ = lacks; }
  /// From now on, the caller reports writebacks.
  void enable_pacing() { paces_ = true; }
  /// Whether a tail that is written now gets a scheduled writeback.
  /// In the bursts of many logs, the handoffs to the scheduler would cost more than the
  /// writes.
  bool is_paced() const {
    return paces_ && !is_urgent() &&
           !(writes_bursts() && std::ssize(tails_) >= JournalLimitRules::kFewLogs);
  }
  /// The store closes, so the remaining tails are left to one syncfs, which merges their requests.
  void drain() {
    paces_ = false;
    is_draining_ = true;
  }
  bool is_draining() const { return is_draining_; }
  /// Whether the next frame should leave the device to a few more tails first. Without that, tails
  /// that fall behind would fill their memory, and appends would wait for nearly all of them.
  bool delays_frame() const;
  /// The size below which a writeback is not split; 0 unless the tails are falling behind.
  std::int64_t piece_bytes_min() const;
  /// How many writebacks may overlap. If frames waited for one after another, the device's latency
  /// would limit the appends, whatever its bandwidth.
  int writeback_depth() const { return 1 + delaying_writes(); }
  void on_writeback_begun() { ++writebacks_begun_; }
  void on_writeback_done() { ++writebacks_done_; }
  std::int64_t writebacks_begun() const { return writebacks_begun_; }
  std::int64_t writebacks_done() const { return writebacks_done_; }
  /// Starts the writes that are due. `durable_frame` is the last durable one.
  void run(std::uint64_t durable_frame);

 private:
  static constexpr std::int64_t kArenaBytesMin = 256 << 10;  // four of the smallest chunks

  /// The first frames of the last three periods.
  struct Ages {
    std::uint64_t recent_before = 0;
    std::uint64_t old_before = 0;
    std::uint64_t overdue_before = 0;
    std::int64_t old_tails = 0;  // with entries before `old_before`, when the period began
    std::int64_t old_tails_left = 0;
    int ticks = 0;
  };

  int delaying_writes() const;
  bool is_memory_short() const;
  bool may_request() const;
  bool awaits_burst(std::uint64_t durable_frame) const;
  JournalLog* next_due(std::uint64_t durable_frame);
  JournalLog* next_early(std::uint64_t durable_frame) const;
  void request_write(JournalLog& log, bool is_early);
  void set_first_unwritten(JournalLog& log, std::uint64_t frame);
  void set_memory(JournalLog& log, std::int64_t bytes);

  std::int64_t memory_bytes_max_ = 0;
  std::int64_t memory_bytes_ = 0;
  std::int64_t arena_bytes_max_ = kArenaBytesMin;
  std::int64_t arena_bytes_ = 0;
  double writes_due_ = 0;    // to keep pace with the frames and their age
  double early_writes_ = 0;  // that the device has time for; nothing waits for them
  BackgroundPace pace_;
  Ages ages_;
  int writes_since_frame_ = 0;
  int ticks_since_write_ = 0;
  std::set<JournalLog::ByFrame> tails_;
  std::deque<JournalLog*> large_;
  std::uint64_t write_before_ = 0;
  std::uint64_t last_request_frame_ = 0;  // the durable frame when a due write was last requested
  std::size_t requests_ = 0;
  std::int64_t requested_bytes_ = 0;
  std::int64_t writebacks_begun_ = 0;
  std::int64_t writebacks_done_ = 0;
  bool paces_ = false;
  bool lacks_ring_space_ = false;
  bool is_draining_ = false;
};

}  // namespace oncelog
