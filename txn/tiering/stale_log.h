// Decides whether a log that may lack uploaded records accepts appends, and lets it continue the
// bucket's history.
//
// INVARIANTS  Records that the bucket lacks are set aside, except a follower's that have expired or
// are not committed.
// THREADS  as SyncStep.
#pragma once

#include <cstdint>
#include <vector>

#include "txn/tiering/sync_step.h"

namespace oncelog {

class StaleLog {
 public:
  explicit StaleLog(SyncStep& step) : step_(step) {}

  /// A whole step that only reads the bucket, for a log that was just opened.
  Status compare();
  /// A whole step for `Log::restart_from_remote`.
  Status restart(LeaderEpoch epoch);
  /// REQUIRES: the step has observed the log and read the manifest.
  Status reconcile(LeaderEpoch epoch);
  Status accept_appends(std::vector<Buffer> markers = {});
  /// Sets a running leader's records below the manifest's start aside. REQUIRES: as `reconcile`.
  Status keep_deleted_records();

 private:
  /// The fate of local records that the bucket lacks.
  enum class LocalOnly : std::uint8_t {
    kDiscarded,  ///< a follower's leader has decided; only those of lost objects are set aside
    kSetAside,
    kRefused,  ///< unless they were deleted; two running writers would displace each other's
               ///< records
  };

  Result<bool> may_be_stale();
  Status continue_from_bucket(const Agreement& agreement);
  Status refuse_appends();
  Status forget_unproven_start();
  Status adopt_history(const Agreement& agreement, LocalOnly fate);
  Status set_records_aside(bool is_replaced, LocalOnly fate);
  Result<std::vector<Buffer>> missing_markers();

  SyncStep& step_;
  LogCore& core_ = step_.core();
  const TierState& state_ = step_.state();
  const StoredManifest& stored_ = step_.stored();
};

}  // namespace oncelog
