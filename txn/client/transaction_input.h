// A consumer's part in one transaction. The consumer reports its positions, and the producer
// reports the outcome. Neither calls the other, so they can be destroyed in any order.
//
// THREADS  any.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class TransactionInput {
 public:
  enum class State : std::uint8_t {
    kOpen,
    kEnding,  ///< the positions are final
    kCommitted,
    kAbandoned,  ///< aborted, or its producer was destroyed; the consumer must rewind
  };
  /// An error prevents the commit.
  using Positions = Result<std::vector<GroupOffset>>;

  /// `wake` ends the consumer's wait for records, and may be called after its destructor.
  TransactionInput(std::string group, Positions positions, std::function<void()> wake);

  const std::string& group() const { return group_; }
  State state() const ONCELOG_EXCLUDES(mutex_);
  /// Has no effect after `seal`.
  void set_positions(std::vector<GroupOffset> positions) ONCELOG_EXCLUDES(mutex_);
  /// Makes the positions final, and returns them. REQUIRES: `end` was not called.
  Positions seal() ONCELOG_EXCLUDES(mutex_);
  void end(bool is_committed) ONCELOG_EXCLUDES(mutex_);

 private:
  const std::string group_;
  const std::function<void()> wake_;
  mutable Mutex mutex_;
  State state_ ONCELOG_GUARDED_BY(mutex_) = State::kOpen;
  Positions positions_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
