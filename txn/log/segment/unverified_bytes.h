// The part of a segment that came from the disk, and whose CRCs no reader has checked since.
//
// Asking the page cache is not enough, because read-ahead caches bytes before any reader sees them.
// THREADS  any thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/base/thread_annotations.h"

namespace oncelog {

class UnverifiedBytes {
 public:
  /// This process writes the bytes from `end` on.
  explicit UnverifiedBytes(std::int64_t end) : end_(end) {}

  /// The page cache has dropped a part of the first `size` bytes.
  void reset(std::int64_t size) {
    const MutexLock lock(mutex_);
    end_ = size;
    verified_begin_ = verified_end_ = 0;
  }
  bool overlaps(std::int64_t begin, std::int64_t end) const {
    const MutexLock lock(mutex_);
    return begin < end_ && (begin < verified_begin_ || std::min(end, end_) > verified_end_);
  }
  /// Remembers only the latest contiguous run of verified bytes.
  void remove(std::int64_t begin, std::int64_t end) {
    const MutexLock lock(mutex_);
    const bool adjoins = begin <= verified_end_ && end >= verified_begin_;
    verified_begin_ = adjoins ? std::min(begin, verified_begin_) : begin;
    verified_end_ = adjoins ? std::max(end, verified_end_) : end;
  }

 private:
  mutable Mutex mutex_;
  std::int64_t end_ ONCELOG_GUARDED_BY(mutex_);
  std::int64_t verified_begin_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::int64_t verified_end_ ONCELOG_GUARDED_BY(mutex_) = 0;
};

}  // namespace oncelog
