// Starts a leader epoch on a tiered log that may lack uploaded records. It reads the manifest while
// the survey runs. If the replica remains the leader, the log continues the bucket's history,
// unless its committed records differ from that.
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
