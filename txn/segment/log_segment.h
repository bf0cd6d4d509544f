// One segment of an open log: its file, its size as readers may see it, and its indexes.
//
// The active segment keeps file and indexes itself, a sealed one whose derived files are not yet on
// the disk its indexes; the rest comes on demand from a cache with a bound (H-098). Readers take
// both from a slot of the segment, whoever put them there.
//
// THREADS  any thread reads; `grow` and `pin`/`unpin` by the shard's driver.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/offset_index.h"
#include "index/sidecar.h"
#include "index/time_index.h"
#include "index/txn_index.h"
#include "storage/base/thread_annotations.h"
#include "txn/segment/shared_slot.h"

namespace oncelog {

struct SegmentIndexes {
  std::unique_ptr<OffsetIndex> offset;
  std::unique_ptr<TimeIndex> time;
  std::unique_ptr<TxnIndex> txn;
};

/// What it takes to read a segment. Replaced as a whole, never changed.
struct ReadableSegment {
  std::shared_ptr<File> file;                     ///< null: not open
  std::shared_ptr<const SegmentIndexes> indexes;  ///< null: not loaded
};
using ReadableSegmentPtr = std::shared_ptr<const ReadableSegment>;

class LogSegment;

/// Keeps files and indexes of sealed segments open, a bounded number of them. Readers that find
/// theirs open do not come here; they leave a mark on the segment, and one that was not marked
/// since the last look is closed first. The cache uses at most a quarter of the current descriptor
/// limit; active segments and the application need the rest.
///
/// THREADS  any thread.
class SegmentCache {
 public:
  SegmentCache(FileSystem& files, std::size_t segments_max)
      : files_(files), segments_max_(segments_max) {}

  /// Opens the file, and loads the indexes if asked for, as far as that is not done.
  Result<ReadableSegmentPtr> open(const LogSegment& segment, bool with_indexes);
  void forget(const LogSegment& segment);
  /// Evicts half of the segments to free descriptors. Returns false if the cache was empty.
  bool shrink();

 private:
  using Entries = std::list<const LogSegment*>;

  ReadableSegmentPtr keep(const LogSegment& segment, ReadableSegment open);
  /// Returns the evicted files, for the caller to close after releasing the lock.
  std::vector<ReadableSegmentPtr> evict_down_to(std::size_t count) ONCELOG_REQUIRES(mutex_);

  FileSystem& files_;
  const std::size_t segments_max_;
  Mutex mutex_;
  Entries entries_ ONCELOG_GUARDED_BY(mutex_);  // newest first
  std::unordered_map<const LogSegment*, Entries::iterator> by_segment_ ONCELOG_GUARDED_BY(mutex_);
};

class LogSegment {
 public:
  /// `stem`: path without extension ("dir/00000000000000000000").
  LogSegment(SegmentCache& cache, std::string stem, const SidecarSegment& facts,
             std::int64_t index_bytes);
  LogSegment(const LogSegment&) = delete;
  LogSegment& operator=(const LogSegment&) = delete;
  ~LogSegment();

  Offset base_offset() const { return base_offset_; }
  /// Path of one of its files: extension ".log", ".index", ".timeindex" or ".txnindex".
  std::string path(std::string_view extension) const;
  /// After the files were renamed: what they are called now ("" or ".deleted" behind the name).
  void set_suffix(std::string suffix);
  std::int64_t index_bytes() const { return index_bytes_; }

  /// Bytes that hold whole written batches.
  std::int64_t size() const { return size_.load(std::memory_order_acquire); }
  TimestampMs largest_timestamp() const {
    return largest_timestamp_.load(std::memory_order_acquire);
  }
  /// Offset after the last batch, base when empty.
  Offset next_offset() const { return next_offset_.load(std::memory_order_acquire); }
  /// Entries of its aborted-transaction index.
  std::uint32_t aborted_count() const { return aborted_count_.load(std::memory_order_acquire); }
  /// Driver only: a batch was written. The facts describe the segment including it.
  void grow(const SidecarSegment& facts);
  /// Driver only.
  const SidecarSegment& facts() const { return facts_; }

  /// The file, with `with_indexes` the indexes too. No other reader is waited for when they are
  /// open. I/O errors; kDamaged for an aborted-transaction index that does not fit the log.
  Result<ReadableSegmentPtr> open(bool with_indexes) const;
  Result<std::shared_ptr<File>> file() const;
  Result<std::shared_ptr<const SegmentIndexes>> indexes() const;
  /// The file for a page that may live long and holds batches below `end` only.
  Result<std::shared_ptr<File>> file_for_page(Offset end) const;
  /// Whether any such page, even a destroyed one, may have had a batch at or after `offset`.
  bool was_in_page(Offset offset) const { return page_end_ > offset; }
  /// Whether such a page may still exist.
  bool pinned_by_page(Offset offset = 0) const {
    return page_token_.use_count() > 1 && was_in_page(offset);
  }
  /// Takes over the pages of the same segment before a reload. REQUIRES: no reader has this one.
  void inherit_pages(const LogSegment& previous);

  /// Keeps indexes, and unless it is null the file, here (active, or sealed and not yet saved).
  void pin(std::shared_ptr<File> file, std::shared_ptr<SegmentIndexes> indexes);
  /// Leaves them to the cache.
  void unpin();
  /// The pinned indexes, null when not pinned. Driver only.
  const std::shared_ptr<SegmentIndexes>& pinned_indexes() const { return pinned_indexes_; }

 private:
  friend class SegmentCache;
  /// For the cache: what it keeps of this segment, empty for nothing. Returns what readers got
  /// until now, to be let go of without a lock: closing a file may take its time.
  ReadableSegmentPtr set_cached(ReadableSegment cached) const;
  ReadableSegmentPtr show() const;

  SegmentCache& cache_;
  const Offset base_offset_;
  const std::string stem_;
  const std::int64_t index_bytes_;
  SidecarSegment facts_;
  std::atomic<std::int64_t> size_;
  std::atomic<TimestampMs> largest_timestamp_;
  std::atomic<Offset> next_offset_;
  std::atomic<std::uint32_t> aborted_count_;
  mutable std::atomic<bool> read_{false};    // since the cache last looked
  mutable std::atomic<Offset> page_end_{0};  // of all pages so far
  std::shared_ptr<const char> page_token_ = std::make_shared<const char>('p');
  mutable std::mutex mutex_;
  std::string suffix_;                              // guarded by mutex_
  std::shared_ptr<File> pinned_file_;               // guarded by mutex_
  std::shared_ptr<SegmentIndexes> pinned_indexes_;  // guarded by mutex_, but for the driver
  mutable ReadableSegment cached_;                  // guarded by mutex_
  mutable SharedSlot<const ReadableSegment> open_;  // set with mutex_ held
};

}  // namespace oncelog
