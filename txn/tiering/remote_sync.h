// One step of `Log::sync_remote`: uploads segments, and finds missing and surplus objects.
//
// Rule B (docs/guides/tiered-storage.md#the-two-rules): a copy of committed records is deleted only
// after another copy has been seen. Finding no contradiction is not proof. Total retention,
// DeleteRecords, a topic's deletion, an explicit command, and the records below the new start when
// tiering is turned off are exempt. Recovery and repair delete nothing. These are all the places
// that delete a segment or an object of a tiered log:
//
//   Deletion                      Proof                              Without it
//   Local retention               a listing of the objects, since    the segment is kept
//     (retention_check.cc)        the segment expired
//   A log restarts at the         a listing, and the same batches    the segments are set aside
//     bucket's end (stale_log.cc)
//   A log takes the manifest's    exempt, once the two have agreed   a leader sets the segments
//     start (same_history.cc)                                        aside
//   A leader expires objects      exempt; while tiering is turned    the objects are kept
//     below its log start (here)  off, its copy must have listed them
//   A leader replaces objects     it has uploaded and listed the     the old ones are kept
//     (segment_uploader.cc)       new ones
//   Unlisted objects are swept    they were never listed, or another
//     (here)                      row applies
//   A leader empties the bucket   its log has the last uploaded      the objects are kept
//     after tiering is off (here) batch, or had it until the switch
//                                 moved its start
//   A follower truncates          none is needed above its high      the committed records are set
//     (follower_role.cc)          watermark                          aside
//   A follower restarts at its    exempt, unless it differs from     its records are set aside
//     leader's start (the same)   the bucket
//   A repaired replica's old      a scrub of the new copy, and a     they are left to the operator
//     files (damaged_copies.cc)   listing of what that has only in
//                                 the bucket
//   A reassigned replica          a listing of its uploaded records  it waits for the bucket, or is
//     (uploaded_copies.cc)                                           set aside
//   A topic is deleted            exempt
//     (remote_logs.cc)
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
