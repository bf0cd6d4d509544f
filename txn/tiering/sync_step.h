// What one step of tiered storage has seen of a log and its bucket, and the only code that writes
// the manifest or copies it.
//
// INVARIANTS
//   The manifest changes only by a conditional write, and the log copies only what it has read
//   back.
// THREADS  outside the shards; calls block. One step per log at a time may write or copy.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>

#include "oncelog/log.h"

#include "txn/log/remote/remote_services.h"
#include "txn/tiering/manifest_agreement.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {

class SyncStep {
 public:
  SyncStep(RemoteServices& services, const std::shared_ptr<LogCore>& log,
           const std::stop_token& stop);

  RemoteServices& services() const { return services_; }
  LogCore& core() const { return core_; }
  Log& log() { return log_; }
  const std::stop_token& stop() const { return stop_; }
  const Bucket& bucket() const { return bucket_; }
  /// As of the last `observe`.
  const TierState& state() const { return state_; }
  /// As of the last `read_manifest` or `publish`.
  const StoredManifest& stored() const { return stored_; }

  Status on_shard(const std::function<void(const Done&)>& start);
  Status observe();
  Status read_manifest();
  /// Makes the serial number of `stored` the `RemoteState::switch_serial`.
  Status note_switch_serial();
  Error diverged(const Agreement& agreement) const;
  Status check_not_fenced(LeaderEpoch epoch) const;
  Status take(const RemoteManifest& manifest, Offset start);
  Status take(Offset start) { return take(stored_.manifest, start); }
  Status remember_epoch(LeaderEpoch epoch);
  Status publish(RemoteManifest next);

 private:
  bool has_open_limits(const BucketLimits& limits, BucketStanding standing) const;
  Status compare_limits();

  RemoteServices& services_;
  LogCore& core_;
  Log log_;
  const std::stop_token stop_;
  const Bucket bucket_;
  TierState state_;
  StoredManifest stored_;
};

}  // namespace oncelog
