// One segment of an open log: its file, its readable size and its indexes.
//
// The active segment pins its file and indexes, and a sealed segment pins its indexes until they
// are saved. Everything else is loaded on demand through the bounded SegmentCache. In both cases
// readers get the file and indexes from the segment's SharedSlot.
//
// THREADS  any thread reads; `grow` and `pin`/`unpin` by the shard's driver.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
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
#include "recovery/plan/verified_reader.h"
#include "storage/base/cache_line.h"
#include "storage/base/thread_annotations.h"
#include "storage/writer/tail_file.h"
#include "txn/log/segment/shared_slot.h"
#include "txn/log/segment/tail_mirror.h"
#include "txn/log/segment/unverified_bytes.h"

namespace oncelog {

struct SegmentIndexes {
  std::unique_ptr<OffsetIndex> offset;
  std::unique_ptr<TimeIndex> time;
  std::unique_ptr<TxnIndex> txn;
  /// Why the offset and time indexes, which had to be rebuilt, are empty.
  std::optional<SegmentFault> fault = {};
};

/// The file and indexes that a reader needs. Immutable; replaced as a whole.
struct ReadableSegment {
  std::shared_ptr<File> file;                     ///< null: not open
  std::shared_ptr<const SegmentIndexes> indexes;  ///< null: not loaded
  const TailFile* tail = nullptr;                 ///< `file`, if batches can be only in memory
};
using ReadableSegmentPtr = std::shared_ptr<const ReadableSegment>;

class LogSegment;

/// Keeps the files and indexes of sealed segments, up to a number and a size, with second-chance
/// eviction. A reader that finds its segment open bypasses the cache and only sets the segment's
/// `recently_read_` flag. The cache uses at most a quarter of the current descriptor limit; active
/// segments and the application need the rest.
///
/// THREADS  any thread.
class SegmentCache {
 public:
  SegmentCache(FileSystem& files, std::size_t segments_max, std::size_t index_bytes_max)
      : files_(files), segments_max_(segments_max), index_bytes_max_(index_bytes_max) {}

  /// Opens the file and, with `with_indexes`, loads the indexes, unless that is already done.
  Result<ReadableSegmentPtr> open(const LogSegment& segment, bool with_indexes);
  void forget(const LogSegment& segment);
  /// Evicts half of the segments to free descriptors. Returns false if the cache was empty.
  bool shrink();

 private:
  struct Entry {
    const LogSegment* segment = nullptr;
    std::size_t index_bytes = 0;
  };
  using Entries = std::list<Entry>;

  ReadableSegmentPtr keep(const LogSegment& segment, ReadableSegment open);
  /// Also applies the limit on indexes. Returns the evicted files, for the caller to close after
  /// releasing the lock.
  std::vector<ReadableSegmentPtr> evict_down_to(std::size_t count) ONCELOG_REQUIRES(mutex_);

  FileSystem& files_;
  const std::size_t segments_max_;
  const std::size_t index_bytes_max_;
  Mutex mutex_;
  std::size_t index_bytes_ ONCELOG_GUARDED_BY(mutex_) = 0;
  Entries entries_ ONCELOG_GUARDED_BY(mutex_);  // newest first
  std::unordered_map<const LogSegment*, Entries::iterator> by_segment_ ONCELOG_GUARDED_BY(mutex_);
};

class LogSegment {
 public:
  /// `stem`: path without extension ("dir/00000000000000000000").
  LogSegment(SegmentCache& cache, std::string stem, const SidecarSegment& summary,
             std::int64_t index_bytes);
  LogSegment(const LogSegment&) = delete;
  LogSegment& operator=(const LogSegment&) = delete;
  ~LogSegment();

  Offset base_offset() const { return base_offset_; }
  /// Path of one of its files: extension ".log", ".index", ".timeindex" or ".txnindex".
  std::string path(std::string_view extension) const;
  /// Sets the suffix that `path` appends, such as ".deleted", when the files are renamed.
  void set_suffix(std::string suffix);
  /// The log has moved to another directory.
  void set_stem(std::string stem);
  std::int64_t index_bytes() const { return index_bytes_; }

  /// The size of the batches that are completely written or staged.
  std::int64_t size() const { return size_.load(std::memory_order_acquire); }
  TimestampMs largest_timestamp() const {
    return largest_timestamp_.load(std::memory_order_acquire);
  }
  /// The offset after the last batch, or the base offset if the segment is empty.
  Offset next_offset() const { return next_offset_.load(std::memory_order_acquire); }
  /// The number of entries in the transaction index.
  std::uint32_t aborted_count() const { return aborted_count_.load(std::memory_order_acquire); }
  /// Updates the summary with `add(summary)`, after batches were written. Driver only.
  template <class Add>
  void grow(const Add& add) {
    add(summary_);
    publish_summary();
  }
  /// Driver only, until the segment is sealed.
  const SidecarSegment& summary() const { return summary_; }
  /// The summary of a sealed segment, until `set_offsets_confirmed` is called.
  std::optional<SidecarSegment> unconfirmed_summary() const;
  /// A fetch has compared the segment with its summary.
  void set_offsets_confirmed() const { are_offsets_confirmed_ = true; }
  [[gnu::always_inline]] void prefetch() const { prefetch_lines<4>(&summary_); }

  UnverifiedBytes& unverified() const { return unverified_; }
  TailMirror& mirror() const { return mirror_; }

  /// Returns the file and, with `with_indexes`, the indexes. Does not wait for other readers if
  /// they are already open. Errors: I/O errors; kDamaged if the transaction index does not match
  /// the log.
  Result<ReadableSegmentPtr> open(bool with_indexes) const;
  /// As `open`, but null if that would do I/O.
  ReadableSegmentPtr if_open(bool with_indexes) const;
  Result<std::shared_ptr<File>> file() const;
  Result<std::shared_ptr<const SegmentIndexes>> indexes() const;
  /// Returns the file for a fetch page of file ranges, which may be long-lived and holds only
  /// batches below `end`. It lacks those that are only in memory.
  Result<std::shared_ptr<File>> file_for_page(Offset end) const;
  /// Whether any such page, even a destroyed one, may have had a batch at or after `offset`.
  bool was_in_page(Offset offset) const { return page_end_ > offset; }
  /// Whether such a page may still exist.
  bool pinned_by_page(Offset offset = 0) const {
    return page_token_.use_count() > 1 && was_in_page(offset);
  }
  /// Takes over the page tracking of the object that represented this segment before a reload.
  /// REQUIRES: this object is not published to readers yet.
  void inherit_pages(const LogSegment& previous);

  /// Holds `indexes`, and `file` unless it is null, outside the cache. Used for the active segment,
  /// and for a sealed segment whose indexes are not saved yet.
  void pin(std::shared_ptr<File> file, std::shared_ptr<SegmentIndexes> indexes);
  /// As `pin`, for a segment that is written through the journal.
  void pin_tail(std::shared_ptr<TailFile> tail, std::shared_ptr<SegmentIndexes> indexes);
  /// The segment's `TailFile` if some of its batches are only in memory, or else null.
  std::shared_ptr<TailFile> unwritten_tail() const;
  /// Releases the pinned file and indexes. Later reads use the cache.
  void unpin();
  /// Releases the pinned and cached files for good. A read that is still running caches nothing.
  void close();
  /// The pinned indexes, null when not pinned. Driver only.
  const std::shared_ptr<SegmentIndexes>& pinned_indexes() const { return pinned_indexes_; }

 private:
  friend class SegmentCache;
  /// Sets the cached file and indexes; an empty value evicts them. Returns the previous value,
  /// which the caller destroys without holding a lock, because closing a file can be slow.
  ReadableSegmentPtr set_cached(ReadableSegment cached) const;
  ReadableSegmentPtr publish() const;
  void publish_summary();

  SegmentCache& cache_;
  const Offset base_offset_;
  const std::int64_t index_bytes_;
  alignas(kCacheLineBytes) SidecarSegment summary_;
  std::atomic<std::int64_t> size_;
  std::atomic<TimestampMs> largest_timestamp_;
  std::atomic<Offset> next_offset_;
  std::atomic<std::uint32_t> aborted_count_;
  std::shared_ptr<SegmentIndexes> pinned_indexes_;  // guarded by mutex_; the driver reads freely
  mutable std::atomic<bool> recently_read_{false};  // cleared by the cache's eviction scan
  mutable std::atomic<bool> are_offsets_confirmed_{false};
  std::atomic<bool> is_closed_{false};
  mutable std::atomic<Offset> page_end_{0};  // the highest end offset of any page so far
  std::shared_ptr<const char> page_token_ = std::make_shared<const char>('p');
  mutable std::mutex mutex_;
  std::string stem_;                                // guarded by mutex_
  std::string suffix_;                              // guarded by mutex_
  std::shared_ptr<File> pinned_file_;               // guarded by mutex_
  const TailFile* pinned_tail_ = nullptr;           // guarded by mutex_
  mutable ReadableSegment cached_;                  // guarded by mutex_
  mutable SharedSlot<const ReadableSegment> open_;  // set with mutex_ held
  mutable UnverifiedBytes unverified_;
  mutable TailMirror mirror_;
};

}  // namespace oncelog
