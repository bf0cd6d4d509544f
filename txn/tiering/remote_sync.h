// One step of `Log::sync_remote`: uploads segments, and finds missing and surplus objects.
//
// INVARIANTS
//   An object is deleted only if a manifest with at least its serial number does not list it. No
//   later one can, so this is safe even for a deposed leader.
// THREADS  as SyncStep.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "txn/tiering/object_listing.h"
#include "txn/tiering/stale_log.h"
#include "txn/tiering/sync_step.h"

namespace oncelog {

class RemoteSync {
 public:
  explicit RemoteSync(SyncStep& step) : step_(step) {}

  /// Returns whether another step has more to do.
  Result<bool> sync_and_audit();
  /// The objects that the caller has to delete, also after an error. That may overlap later steps.
  std::vector<std::string> take_garbage() { return std::move(garbage_); }

 private:
  Result<bool> sync();
  Status pass_lost_offsets();
  Result<bool> lead(LeaderEpoch epoch, Offset start);
  Result<bool> upload();
  Result<bool> audit();
  Result<bool> repair(const RemoteSegment& lost);
  void set_garbage(std::vector<std::string> objects);
  void sweep(const ObjectListing& listing);
  Result<bool> may_empty_manifest(LeaderEpoch epoch);
  Result<bool> delete_after_disabling();
  Status take_prefix();

  SyncStep& step_;
  LogCore& core_ = step_.core();
  const TierState& state_ = step_.state();
  const StoredManifest& stored_ = step_.stored();
  StaleLog stale_{step_};
  bool has_claimed_ = false;  // as the leader
  std::vector<std::string> garbage_;
};

}  // namespace oncelog
