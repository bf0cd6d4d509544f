// Reports to the caller of a commit what the coordinator has written for it, also if it fails.
//
// THREADS  the control shard's driver, except where marked.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class CommitReceipt {
 public:
  enum class Write : std::uint8_t {
    kNone,
    kFailed,  ///< a restart may still find the record
    kDurable,
  };

  void on_decision(bool is_durable) { decision_ = is_durable ? Write::kDurable : Write::kFailed; }
  Write decision() const { return decision_; }

  /// The partition has a durable marker just below `end`. Any driver.
  void on_marker(const TopicPartition& partition, Offset end) ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    marker_ends_[partition] = end;
  }
  std::optional<Offset> marker_end(const TopicPartition& partition) const ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    const auto found = marker_ends_.find(partition);
    return found == marker_ends_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  Write decision_ = Write::kNone;
  mutable Mutex mutex_;
  std::map<TopicPartition, Offset> marker_ends_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
