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
#include <string>
#include <utility>
#include <vector>

#include "oncelog/log.h"

#include "txn/engine/remote/remote_services.h"
#include "txn/engine/tiering/manifest_agreement.h"
#include "txn/engine/tiering/object_listing.h"
#include "txn/engine/tiering/tier_state.h"

namespace oncelog {

class RemoteSync {
 public:
  RemoteSync(RemoteServices& services, const std::shared_ptr<LogCore>& log,
             const std::stop_token& stop);

  /// Returns whether another step has more to do.
  Result<bool> sync_and_audit();
  /// The part of that which decides whether the log accepts appends. It only reads the bucket.
  Status compare();
  /// The objects that the caller has to delete, also after an error. That may overlap later steps.
  std::vector<std::string> take_garbage() { return std::move(garbage_); }
  Status restart(LeaderEpoch epoch);

 private:
  Status on_shard(const std::function<void(const Done&)>& start);
  Status observe();
  Status read_manifest();
  Error diverged(const Agreement& agreement) const;
  Status check_not_fenced(LeaderEpoch epoch) const;
  Status take(Offset start);
  Status publish(RemoteManifest next);
  Result<bool> sync();
  Result<bool> may_be_stale();
  Status reconcile(LeaderEpoch epoch);
  Status continue_from_bucket(const Agreement& agreement);
  Status refuse_appends();
  Status accept_appends(std::vector<Buffer> markers = {});
  Status pass_lost_offsets();
  Result<bool> lead(LeaderEpoch epoch, Offset start);
  Result<bool> upload();
  Result<bool> audit();
  Result<bool> repair(const RemoteSegment& lost);
  void sweep(const ObjectListing& listing);
  Result<bool> delete_after_disabling();
  Status take_prefix();
  Status replace_log();
  Result<std::vector<Buffer>> missing_markers();

  RemoteServices& services_;
  LogCore& core_;
  Log log_;
  const std::stop_token stop_;
  const Bucket bucket_;
  TierState state_;
  StoredManifest stored_;     // as last read from the bucket
  bool has_claimed_ = false;  // as the leader
  std::vector<std::string> garbage_;
};

}  // namespace oncelog
