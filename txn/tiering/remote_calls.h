// Runs the steps of tiered storage for callers and periodically, and reports their failures.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "txn/log/log_core.h"
#include "txn/log/remote/remote_services.h"

namespace oncelog {

/// One call of `Log::sync_remote` or `Log::restart_from_remote`.
class RemoteCall {
 public:
  /// Passes the call to `then` once the gate has admitted it. For the log's driver.
  static void admit(const std::shared_ptr<LogCore>& log, std::optional<LeaderEpoch> restart_epoch,
                    const std::function<void(const RemoteCall&)>& then);
  /// The same for any other thread. Blocks.
  static Result<RemoteCall> wait_for_admission(const std::shared_ptr<LogCore>& log,
                                               std::optional<LeaderEpoch> restart_epoch);
  /// Runs only `StaleLog::compare`. Blocks.
  static Status compare(const std::shared_ptr<LogCore>& log);

  /// Blocks until nothing is left to upload or delete.
  Status run() const;
  /// Does the same on the store's threads, on one of which `done` runs. Other logs get a turn
  /// after each step.
  void start(const Done& done) const;
  /// As `start`, but neither `done` nor the next upload waits for deletions, which run in batches
  /// on threads of their own.
  void start_periodic(const Done& done) const;

 private:
  RemoteCall(std::shared_ptr<LogCore> log, std::optional<LeaderEpoch> restart_epoch,
             Admission admission);

  using Garbage = std::vector<std::string>;

  /// With `awaits_deletions`, `garbage` includes what a periodic step has left to another thread.
  Result<bool> step(Garbage& garbage, bool awaits_deletions) const;
  Result<bool> delete_garbage(const Garbage& garbage, Result<bool> has_more) const;
  void delete_in_background(Garbage garbage) const;
  void report(const Status& result, const Status& previous) const;

  RemoteServices* services_;
  std::shared_ptr<LogCore> log_;
  std::optional<LeaderEpoch> restart_epoch_;
  RemoteServices::Pool pool_;
  Admission admission_;
  bool only_compares_ = false;
  mutable Garbage deleted_;  // by the previous step
};

/// Starts a sync if the log needs one and has none. For the log's driver.
void sync_if_due(LogCore& log);

/// Returns a function for any thread that queues the embedder's callback. That thread never
/// destroys the callback, which may own the store and so wait for the thread.
Done reply_from_any_thread(Shard& control, std::function<void(Status)> callback);

}  // namespace oncelog
