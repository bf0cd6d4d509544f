// The health of an open replica, which its roles share and which outlasts them.
#pragma once

#include <cerrno>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/log.h"

#include "tools/broker/replication/rules/replica_health.h"

namespace oncelog::tools::broker {

/// Whether an error of a log that is open means that its files are corrupt or missing.
inline bool shows_damage(const Error& error) {
  return error.code == ErrorCode::kDamaged || error.code == ErrorCode::kNotFound ||
         error.sys_errno == ENOENT;
}

/// The earliest time at which the leader can have appended the log's last batch; 0 if unknown.
/// May read from the disk.
std::int64_t earliest_last_append_ms(const Log& log);

/// THREADS  under the lock in context.h. Times are those of the wall clock.
class ReplicaCondition {
 public:
  ReplicaCondition(std::shared_ptr<Log> log, ReplicaHealth health, std::int64_t now_ms);

  const ReplicaHealth& health() const { return health_; }
  bool is_read_only() const { return log_->recovery_report().verdict == Verdict::kDamage; }
  /// Takes over what the log has found. `epoch` is the partition's.
  void check_log(LeaderEpoch epoch);
  void set_damaged(const std::string& reason);
  void set_complete();

  /// The replica has been in touch with the leader.
  void on_contact(bool is_caught_up, std::int64_t now_ms);
  /// For a former leader, which cannot know since when it has been replaced.
  void forget_contact() {
    is_first_copy_ = false;
    current_ms_.reset();
  }
  /// If not, call `set_last_append` before `may_have_missed_deletions`.
  bool knows_age() const;
  void set_last_append(std::int64_t earliest_ms) {
    current_ms_ = current_ms_.value_or(earliest_ms);
  }
  /// Rule 6, for a follower that gets compacted batches. Its first copy of the log counts as
  /// current unless it pauses for `pause_ms_max`, or it could start over for ever.
  bool may_have_missed_deletions(std::int64_t now_ms, std::int64_t pause_ms_max);

 private:
  const std::shared_ptr<Log> log_;
  ReplicaHealth health_;
  bool is_first_copy_;
  std::optional<std::int64_t>
      current_ms_;  // the leader compacted nothing that it lacks before this
};

}  // namespace oncelog::tools::broker
