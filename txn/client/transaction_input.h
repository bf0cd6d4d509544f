// A consumer's part in one transaction. The consumer reports its positions, and the producer
// reports the outcome. Neither calls the other, so they can be destroyed in any order.
//
// THREADS  any.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "txn/client/group_progress.h"

namespace oncelog {

class TransactionInput {
 public:
  enum class State : std::uint8_t {
    kOpen,
    kEnding,  ///< the positions are final
    kCommitted,
    kAbandoned,  ///< aborted, or its producer was destroyed; the consumer must rewind
  };

  /// `wake` ends the consumer's wait for records, and may be called after its destructor. With
  /// `needs_poll`, the transaction cannot commit before `on_polled`.
  TransactionInput(std::shared_ptr<GroupProgress> progress, bool needs_poll,
                   std::function<void()> wake);

  const std::string& group() const { return progress_->group(); }
  State state() const ONCELOG_EXCLUDES(mutex_);
  /// Runs `report`, which passes the positions to the `GroupProgress`, unless they are final.
  /// Returns whether it did.
  bool on_polled(const std::function<void()>& report) ONCELOG_EXCLUDES(mutex_);

  // For the producer, until it has called `end`.
  /// Makes the positions final.
  void seal() ONCELOG_EXCLUDES(mutex_);
  /// Seals, and returns the offsets to write. Other consumers cannot claim them until `release`.
  Result<std::vector<GroupOffset>> claim(CommitWatchers::Writer producer) ONCELOG_EXCLUDES(mutex_);
  void release() ONCELOG_EXCLUDES(mutex_);
  void end(bool is_committed) ONCELOG_EXCLUDES(mutex_);

 private:
  const std::shared_ptr<GroupProgress> progress_;
  const std::function<void()> wake_;
  mutable Mutex mutex_;
  State state_ ONCELOG_GUARDED_BY(mutex_) = State::kOpen;
  bool needs_poll_ ONCELOG_GUARDED_BY(mutex_);
  std::optional<GroupProgress::Write> write_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
