// The leader epochs that were assigned to a log since it was opened, and whether it has resigned.
//
// THREADS  the shard's driver.
#pragma once

#include "oncelog/types.h"

namespace oncelog {

class Leadership {
 public:
  void assign(LeaderEpoch epoch) {
    if (has_resigned_ || first_epoch_ == kNoLeaderEpoch) first_epoch_ = epoch;
    assigned_epoch_ = epoch;
    has_resigned_ = false;
  }
  void resign() { has_resigned_ = true; }

  /// The argument of the last `assign`.
  LeaderEpoch assigned_epoch() const { return assigned_epoch_; }
  bool has_resigned() const { return has_resigned_; }
  /// Whether the log has been the leader without interruption since `epoch`.
  bool has_led_since(LeaderEpoch epoch) const {
    return !has_resigned_ && epoch >= 0 && first_epoch_ <= epoch && epoch <= assigned_epoch_;
  }

 private:
  LeaderEpoch first_epoch_ = kNoLeaderEpoch;  // since the last resignation
  LeaderEpoch assigned_epoch_ = kNoLeaderEpoch;
  bool has_resigned_ = false;
};

}  // namespace oncelog
