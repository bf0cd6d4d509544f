// Disk space and inodes reserved for the operations that must work on a full disk. This class
// decides how much a data directory holds and releases; reserve_files.h has the files.
//
// The directory becomes full when a write finds no space. Pieces are then released for transaction
// markers, checkpoints and derived files, and other appends are rejected at once. It becomes usable
// again when the reserve has been rewritten and some space remains. Only writing proves that
// there is space, because the free space that a file system reports ignores quotas.
//
// The files may be deleted, and are then replaced. After a crash on a full disk, startup uses
// the remaining ones, and the directory starts as full if the missing part does not fit.
//
// The reserve grows with the files that the logs write when they close. With a journal, it also has
// room for tails. That room and the journal files follow one budget (space_budget.h), and are given
// back as the disk fills. Appends do not wait for either.
//
// THREADS  any thread. All functions that access the files block.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/journal/journal_file.h"
#include "txn/datadir/reserve_files.h"

namespace oncelog {

class Reserve {
 public:
  /// The purpose of a request. The last quarter is kept for the data directory's own files, without
  /// which nothing could be deleted.
  enum class Use : std::uint8_t { kLog, kDirectory };
  /// The releases for one operation. An operation can keep failing while the reserve has space to
  /// refill, as under a quota on its own directory. So each release leaves less of the reserve than
  /// the previous one, even after a refill, which limits the retries.
  struct Demand {
    Use use = Use::kLog;
    std::int64_t held_bytes_max = std::numeric_limits<std::int64_t>::max();
  };

  /// `descriptor` is that of an open file in the directory, or -1. It is used to count free inodes.
  Reserve(FileSystem& files, std::string directory, int descriptor = -1);

  /// The room that covers `tail_bytes`: logs may use only three quarters of the reserve.
  static std::int64_t room_for(std::int64_t tail_bytes) { return tail_bytes / 3 * 4; }

  /// Measures the existing files, and counts the logs. Until then, no space can be released.
  Status open();
  /// Sets the target size; the caller then calls `refill` periodically. Without this call the
  /// directory is never marked full, and each append discovers a full disk by itself.
  /// `tail_bytes` is the least room for the tails. If it is 0, the target stays at `bytes` or
  /// more even on a small disk, and `journal_allowance` sets no limit.
  Status watch(std::int64_t bytes, std::int64_t tail_bytes);
  /// Logs were added to the directory, or removed if `count` is negative. Does not block.
  void add_logs(std::int64_t count) { logs_ += count; }
  /// The indexes and producer state of the open logs have changed by this size. Does not block.
  void add_log_state(std::int64_t bytes) { log_state_bytes_ += bytes; }

  /// Runs `work`, and retries it after each kDiskFull for which a piece can be released.
  template <class Work>
  auto run(Use use, const Work& work) {
    Demand demand{use};
    for (bool may_repeat = true;;) {
      const std::int64_t held = held_bytes();
      auto result = work();
      if (result.ok() || result.error().code != ErrorCode::kDiskFull) return result;
      if (release_piece(demand)) continue;
      // A concurrent operation may have released the last piece.
      if (held_bytes() >= held || !std::exchange(may_repeat, false)) return result;
    }
  }
  /// Marks the directory full and releases a piece. Returns false if none could be released.
  bool release_piece(Demand& demand);
  /// Releases pieces until the file system has `bytes` free. Returns false, and releases none, if
  /// the rest would not let the tails be written, transactions end and logs close.
  bool release_spare_bytes(std::int64_t bytes);
  /// Replaces deleted files, and grows the reserve if there is space for the whole missing part and
  /// a margin.
  Status refill();
  /// The bytes that `refill` has found deleted or truncated since the last call. Does not block.
  std::int64_t take_lost_bytes() { return lost_bytes_.exchange(0); }

  bool is_full() const { return is_full_.load(std::memory_order_relaxed); }
  /// Records that a write found no space.
  void set_full() {
    if (is_watched_ && !is_full_.exchange(true)) ++times_full_;
  }
  /// Reveals a full period that began and ended between two calls of `is_full`.
  std::uint64_t times_full() const { return times_full_; }
  /// The size on a disk with enough space.
  std::int64_t whole_bytes() const { return without_tails() + tail_room_; }
  /// The number of spare inodes that the logs need; 0 while the file system has plenty.
  std::int64_t whole_spares() const;
  /// Whether a file existed at startup, with any size.
  bool existed() const { return existed_; }
  std::int64_t held_bytes() const { return held_.bytes(); }
  std::int64_t held_spares() const { return held_.spares(); }
  /// The bytes of tails that the reserve covers now, for all shards together. Empty if the
  /// configured limits apply: the whole reserve is held or will be soon, or it has no room for
  /// tails.
  std::optional<std::int64_t> journal_allowance() const;
  /// Measures the disk, releases the room for tails that exceeds the budget, and returns the bytes
  /// that all journal files may take. After an error, the previous budget applies.
  std::int64_t journal_budget(JournalNumber number, const JournalUsage& usage);
  /// Whether the disk is too small to put off allocating the reserve.
  bool is_urgent() const { return !is_disk_large_; }

 private:
  bool may_be_partial() const { return least_tail_room_ > 0; }
  std::int64_t closing_bytes() const;
  std::int64_t without_tails() const;
  Status replace_lost();
  Result<bool> measure_space();
  bool measure_inodes();
  void distrust_free_space();
  std::int64_t kept_bytes() const;

  FileSystem& files_;
  const std::string directory_;
  const int descriptor_;
  std::mutex mutex_;  // serialises changes to the files, and guards the fields that are not atomic
  ReserveFiles held_;
  std::map<JournalNumber, JournalUsage> journals_;
  std::int64_t journal_budget_ = 0;
  std::int64_t base_ = 0;                   // the part of `wanted_` that appends wait for
  std::int64_t free_ = 0;                   // at the last measurement
  std::int64_t unusable_ = 0;               // reported as free, but beyond a quota
  std::int64_t unusable_measurements_ = 0;  // until it is tried again
  std::int64_t wanted_spares_ = 0;
  std::int64_t most_spares_ = 0;  // held so far; at most `wanted_spares_` once that is measured
  bool existed_ = false;
  std::atomic<std::int64_t> most_held_{0};
  std::atomic<std::int64_t> lost_bytes_{0};
  std::atomic<std::int64_t> wanted_{0};  // the target on this disk; at most `whole_bytes`
  std::atomic<std::int64_t> configured_{0};
  std::atomic<std::int64_t> tail_room_{0};
  std::atomic<std::int64_t> least_tail_room_{0};
  std::atomic<std::int64_t> logs_{0};
  std::atomic<std::int64_t> log_state_bytes_{0};
  std::atomic<bool> has_inode_limit_{false};
  std::atomic<bool> are_inodes_scarce_{false};
  std::atomic<bool> is_disk_large_{false};
  std::atomic<bool> is_watched_{false};
  std::atomic<bool> is_full_{false};
  std::atomic<std::uint64_t> times_full_{0};
};

}  // namespace oncelog
