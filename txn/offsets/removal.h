// Collects the outcomes of the tombstone batches that one deletion of offsets appends.
//
// THREADS  any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class Removal : public std::enable_shared_from_this<Removal> {
 public:
  using Callback = std::function<void(Result<std::size_t>)>;

  /// Returns the function to call once with the batch's outcome.
  std::function<void(Status)> add_batch(std::size_t tombstones) ONCELOG_EXCLUDES(mutex_);
  /// Call it once, after the last `add_batch`. `done` gets the number of tombstones, or the first
  /// error.
  void when_done(Callback done) ONCELOG_EXCLUDES(mutex_);

 private:
  void finish_one(const Status& outcome, std::size_t tombstones) ONCELOG_EXCLUDES(mutex_);

  Mutex mutex_;
  std::size_t left_ ONCELOG_GUARDED_BY(mutex_) = 1;  // includes one for `when_done`
  Result<std::size_t> result_ ONCELOG_GUARDED_BY(mutex_) = std::size_t{0};
  Callback done_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
