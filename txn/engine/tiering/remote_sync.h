// One step between a log and its manifest in the bucket: `Log::sync_remote` or
// `Log::restart_from_remote`.
//
// INVARIANTS
//   The manifest changes only by a conditional write, and the log copies only what it has read
//   back. An object is deleted only if a manifest with at least its serial number does not list it.
//   No later one can, so this is safe even for a deposed leader.
// THREADS  one step per log at a time, outside the shards; calls block.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <vector>

#include "oncelog/log.h"

#include "txn/engine/remote/remote_services.h"
#include "txn/engine/tiering/manifest_agreement.h"
#include "txn/engine/tiering/tier_state.h"

namespace oncelog {

class RemoteSync {
 public:
  RemoteSync(RemoteServices& services, const std::shared_ptr<LogCore>& log,
             const std::stop_token& stop);

  /// Returns whether more segments can be uploaded.
  Result<bool> sync();
  Status restart(LeaderEpoch epoch);

 private:
  Status on_shard(const std::function<void(const Done&)>& start);
  Status observe();
  Status read_manifest();
  Error diverged(const Agreement& agreement) const;
  Status check_not_fenced(LeaderEpoch epoch) const;
  Status take(Offset start);
  Status publish(RemoteManifest next);
  Result<bool> lead(LeaderEpoch epoch, Offset start);
  Result<bool> upload();
  Status sweep();
  Status delete_after_disabling();
  Status replace_log();
  Result<std::vector<Buffer>> missing_markers();

  RemoteServices& services_;
  LogCore& core_;
  Log log_;
  const std::stop_token stop_;
  const Bucket bucket_;
  TierState state_;
  StoredManifest stored_;  // as last read from the bucket
};

}  // namespace oncelog
