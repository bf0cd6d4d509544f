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
  void set_incomplete() { health_.completeness = Completeness::kIncomplete; }

  /// The replica was a complete member of the ISR at `time_ms`.
  void on_in_sync(std::int64_t time_ms);
  /// The leader has responded. That counts only during the first copy of the log.
  void on_contact(std::int64_t now_ms);
  /// If not, call `set_stored_time` before `may_have_missed_deletions`.
  bool knows_age() const;
  /// `time_ms` is the latest time at which the files show the log to have been current.
  void set_stored_time(std::int64_t time_ms) { current_ms_ = current_ms_.value_or(time_ms); }
  /// The time to store, if the stored one is outdated by an eighth of delete.retention.ms, or is in
  /// another data directory.
  std::optional<std::int64_t> take_unsaved_time();
  /// Rule 6, for a follower that gets compacted batches. Its first copy of the log counts as
  /// current unless it pauses for `pause_ms_max`, or it could start over for ever.
  bool may_have_missed_deletions(std::int64_t now_ms, std::int64_t pause_ms_max);

 private:
  const std::shared_ptr<Log> log_;
  ReplicaHealth health_;
  bool is_first_copy_;
  // The leader compacted nothing that the log lacks before this.
  std::optional<std::int64_t> current_ms_;
  std::int64_t saved_ms_ = 0;
  std::string saved_directory_;
};

}  // namespace oncelog::tools::broker
