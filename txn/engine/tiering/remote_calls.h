// Runs the steps of tiered storage for callers and periodically, and reports their failures.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "txn/engine/log/log_core.h"
#include "txn/engine/remote/remote_services.h"

namespace oncelog {

/// One call of `Log::sync_remote` or `Log::restart_from_remote`.
class RemoteCall {
 public:
  /// For the log's driver, so that the call is ordered with those that cancel it.
  RemoteCall(std::shared_ptr<LogCore> log, std::optional<LeaderEpoch> restart_epoch);

  /// Blocks until nothing is left to upload.
  Status run() const;
  /// Does the same on the store's threads, on one of which `done` runs. Other logs get a turn
  /// after each step.
  void start(const Done& done) const;

 private:
  Result<bool> step() const;
  void report(const Status& result, const Status& previous) const;

  RemoteServices* services_;
  std::shared_ptr<LogCore> log_;
  std::optional<LeaderEpoch> restart_epoch_;
  RemoteServices::Pool pool_;
  mutable std::stop_source stop_;
};

/// Starts a sync if the log needs one and has none. For the log's driver.
void sync_if_due(LogCore& log);

/// Returns a function for any thread that queues the embedder's callback. That thread never
/// destroys the callback, which may own the store and so wait for the thread.
Done reply_from_any_thread(Shard& control, std::function<void(Status)> callback);

}  // namespace oncelog
