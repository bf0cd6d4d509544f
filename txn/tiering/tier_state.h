// What a step of tiered storage knows about its log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>

#include "txn/log/log_core.h"

namespace oncelog {

struct TierState {
  ManifestCopy::Ptr copy;  ///< null if there is nothing to do
  bool is_tiered = false;
  bool needs_restart = false;
  std::optional<LeaderEpoch> leader_epoch;  ///< none on a follower
  OffsetSnapshot local;
  std::shared_ptr<const SegmentList> list;
  LogOptions options;
  LeaderEpochCache epochs;  ///< of `list`, which a later deletion does not shorten
  bool is_paused = false;
  bool is_sole = false;  ///< it has no replicas, and so is always the leader
  BucketStanding standing = BucketStanding::kConfirmed;
  Offset expired_end = 0;  ///< of the uploaded records that exceed the local limits
  BucketLimits limits = {};
  std::optional<TieringConsent> consent = std::nullopt;

  bool is_replica() const { return options.effective_visibility() == Visibility::kEmbedder; }
  TierMode mode() const { return tier_mode_of(options); }
  bool may_upload() const {
    return is_tiered && leader_epoch && !options.remote_copy_disable && !is_paused;
  }
  /// The sealed segment with the first batch at or after `from`, if all its records are decided.
  std::optional<std::size_t> next_upload(Offset from) const;
  /// Whether the active segment must be rolled for `RemoteOptions::upload_wait_ms_max`.
  bool is_roll_due(const RemoteServices& services) const;
};

Error not_tiered_error(const LogCore& log);

/// Whether a log without a copy is a replica that must delete the objects if it leads. It may have
/// been created while tiered storage was being turned off.
bool may_inherit_objects(const LogCore& log);

// These three are for the shard's driver.
/// Errors: kBusy during a reload, or a change of remote.storage.enable; those of a log that
/// is closed, offline or read-only.
Result<TierState> observe_tiers(const LogCore& log);
/// As above, and kBusy if the call was cancelled, so that its `TierState` may be outdated.
Status check_not_cancelled(const LogCore& log, const std::stop_token& stop);
/// Does no I/O, and so costs an idle log no request.
bool is_sync_due(const LogCore& log);

/// The batch that ends at `last_offset`; none if there is no such batch. Blocks.
Result<RemoteManifest::LastBatch> read_last_batch(const LogCore& log, Offset last_offset);

}  // namespace oncelog
