// Disk space reserved for the operations that must work on a full disk. Each data directory has one
// file, which is released a piece at a time.
//
// The directory becomes full when a write finds no space. Pieces are then released for transaction
// markers, checkpoints and derived files, and other appends are rejected at once. It becomes usable
// again when the reserve has been rewritten and some space remains. Only writing proves that
// there is space, because the free space that a file system reports ignores quotas.
//
// The file may be deleted while the store is closed. After a crash on a full disk, startup uses the
// rest of the file, and the directory starts as full if the missing part does not fit.
//
// With a journal, the file also has room for tails. That room and the journal files follow one
// budget (space_budget.h), and are given back as the disk fills. Appends do not wait for either.
// Such a file can have gigabytes, so it is allocated instead of written where that holds the space.
//
// THREADS  any thread. All functions that access the file block.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/journal/journal_file.h"

namespace oncelog {

inline constexpr std::string_view kReserveFile = "oncelog.reserve";

class Reserve {
 public:
  /// The purpose of a request. The last quarter is kept for the data directory's own files, without
  /// which nothing could be deleted.
  enum class Use : std::uint8_t { kLog, kDirectory };
  /// The releases for one operation. Each leaves less of the reserve than the previous one, even if
  /// it was refilled meanwhile. So the retries end if only the operation's directory is full.
  struct Demand {
    Use use = Use::kLog;
    std::int64_t held_bytes_max = std::numeric_limits<std::int64_t>::max();
  };

  Reserve(FileSystem& files, std::string directory);

  /// The room that covers `tail_bytes`: logs may use only three quarters of the reserve.
  static std::int64_t room_for(std::int64_t tail_bytes) { return tail_bytes / 3 * 4; }

  /// Reads the size of an existing file. Until then, no space can be released.
  Status open();
  /// Sets the target size; the caller then calls `refill` periodically. Without this call the
  /// directory is never marked full, and each append discovers a full disk by itself.
  /// `tail_bytes` is the least room for tails; if it is 0, the reserve is never partial.
  Status watch(std::int64_t bytes, std::int64_t tail_bytes);

  /// Runs `work`, and retries it after each kDiskFull for which a piece can be released.
  template <class Work>
  auto run(Use use, const Work& work) {
    Demand demand{use};
    auto result = work();
    while (!result.ok() && result.error().code == ErrorCode::kDiskFull && release_piece(demand))
      result = work();
    return result;
  }
  /// Marks the directory full and releases a piece. Returns false if none could be released.
  bool release_piece(Demand& demand);
  /// Writes one piece if there is space for the whole missing part and a margin.
  Status refill();

  bool is_full() const { return is_full_.load(std::memory_order_relaxed); }
  /// Records that a write found no space.
  void set_full() {
    if (is_watched_ && !is_full_.exchange(true)) ++times_full_;
  }
  /// Reveals a full period that began and ended between two calls of `is_full`.
  std::uint64_t times_full() const { return times_full_; }
  bool is_complete() const { return held_ >= whole_; }
  /// Whether the file existed at startup, with any size.
  bool existed() const { return existed_; }
  std::int64_t held_bytes() const { return held_; }
  /// The bytes of tails that the file covers now, for all shards together. Empty if the configured
  /// limits apply: the whole reserve is held or will be soon, or it has no room for tails.
  std::optional<std::int64_t> journal_allowance() const;
  /// Measures the disk, releases the room for tails that exceeds the budget, and returns the bytes
  /// that all journal files may take. After an error, the previous budget applies.
  std::int64_t journal_budget(JournalNumber number, const JournalUsage& usage);
  /// Whether the disk is too small to put off writing the file.
  bool is_urgent() const { return may_be_partial_ && !is_disk_large_; }

 private:
  Status grow_towards(std::int64_t target);
  Status shrink_to(std::int64_t bytes);
  Result<bool> measure_space();
  void distrust_free_space();
  std::int64_t kept_bytes() const;

  FileSystem& files_;
  const std::string directory_;
  const std::string path_;
  std::mutex mutex_;  // serialises changes to the file, and guards the fields that are not atomic
  std::map<JournalNumber, JournalUsage> journals_;
  std::int64_t journal_budget_ = 0;
  std::int64_t base_ = 0;                   // the part of `wanted_` that appends wait for
  std::int64_t free_ = 0;                   // at the last measurement
  std::int64_t unusable_ = 0;               // reported as free, but beyond a quota
  std::int64_t unusable_measurements_ = 0;  // until it is tried again
  bool existed_ = false;
  std::atomic<std::int64_t> held_{0};
  std::atomic<std::int64_t> most_held_{0};
  std::atomic<std::int64_t> wanted_{0};  // the target on this disk; at most `whole_`
  std::atomic<std::int64_t> whole_{0};
  std::atomic<std::int64_t> least_whole_{0};  // with the least room for tails
  std::atomic<std::int64_t> without_tails_{0};
  std::atomic<bool> may_be_partial_{false};
  std::atomic<bool> is_disk_large_{false};
  std::atomic<bool> is_watched_{false};
  std::atomic<bool> is_full_{false};
  std::atomic<std::uint64_t> times_full_{0};
};

}  // namespace oncelog
