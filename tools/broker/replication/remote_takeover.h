// Starts a leader epoch on a tiered log that may lack uploaded records. It reads the manifest while
// the survey runs. If the replica remains the leader, the log continues the bucket's history,
// unless its committed records differ from that.
//
// All replicas in the ISR must have the leader's records, also if those are *forked* from the
// bucket's (txn/tiering/replica_history.cc). So a leader reports that in tagged field 10003 of
// Fetch: the end of its copy of the manifest if it is forked, or -1 once it has agreed with the
// manifest and claimed it. If only one of leader and follower is forked, the follower leaves the
// ISR, sets its records aside, and fetches them again. It does not restart from the bucket, because
// it could then append a forked leader's records to the bucket's. Without the field, only a
// follower with `oncelog.unconfirmed` fetches again.
//
// For the same reason, only a leader that has agreed with the bucket returns
// OFFSET_MOVED_TO_TIERED_STORAGE, on which a follower calls `Log::restart_from_remote`.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "oncelog/log.h"
#include "oncelog/remote.h"

#include "tools/broker/replication/rules/health_rules.h"

namespace oncelog::tools::broker {

class TieringExit;
struct ReplicationContext;

/// It repeats each step that fails. While tiering is being turned off, it gives up a bucket that
/// has kept failing, and starts the epoch on the log as it is.
///
/// THREADS  under the lock in context.h. The callbacks run in later tasks of the main loop.
class RemoteTakeover : public std::enable_shared_from_this<RemoteTakeover> {
 public:
  RemoteTakeover(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
                 std::shared_ptr<const TieringExit> tiering_exit, LeaderEpoch epoch);

  /// Calls `read` with the end of the uploaded records, unless it is cancelled first.
  void read_manifest(std::function<void(LogEnd)> read);
  /// Takes the place of `Log::assign_leader_epoch`. Calls `done` once the log is idle again, also
  /// after `cancel`. REQUIRES: the manifest has been read.
  void lead(std::function<void(Status)> done);
  void cancel();
  bool has_left_bucket() const { return has_left_bucket_; }

 private:
  void compare();
  void report_contradiction();
  void restart_log();
  void on_step_failed(const Error& error);
  void note_failure(const Error& error, std::int64_t since_ms);
  bool may_leave_bucket() const;
  void leave_bucket();
  void assign_epoch();
  void retry_later(const Error& error, const std::function<void()>& step);
  void finish(const Status& status);

  const std::shared_ptr<ReplicationContext> context_;
  const std::shared_ptr<Log> log_;
  const std::shared_ptr<const TieringExit> tiering_exit_;
  const LeaderEpoch epoch_;
  std::stop_source stop_;
  RemoteManifest manifest_;
  std::function<void(Status)> done_;  // set from `lead` until it is called
  bool has_compared_ = false;
  bool is_pausing_ = false;
  bool has_left_bucket_ = false;
  std::optional<std::int64_t> outage_start_ms_;  // since when the bucket has failed each attempt
  std::int64_t last_failure_ms_ = 0;
  int failures_ = 0;
  std::string logged_cause_;
};

}  // namespace oncelog::tools::broker
