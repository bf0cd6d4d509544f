// The states of a log's tiered storage, and the plan for a change of its settings. No I/O.
//
// When a log opens, both kinds of state follow from its settings, `oncelog.manifest` and
// `oncelog.unconfirmed`. `plan_switch` serves both the open and `Log::set_options`.
#pragma once

#include <cstdint>

#include "oncelog/log_options.h"
#include "oncelog/remote.h"
#include "oncelog/result.h"

namespace oncelog {

enum class TierMode : std::uint8_t {
  kOff,
  kDeleting,  ///< off, with an empty `oncelog.manifest` until the objects are deleted
  /// The next open may find tiered storage on or off, so the log suits both: `oncelog.manifest`
  /// holds the log start offset, the bucket is not used, and local retention deletes nothing.
  kSwitching,
  kOn,
  kHeld,  ///< on, without uploads; another replica may turn it off and delete the objects
};

constexpr bool has_tiers(TierMode mode) {
  return mode != TierMode::kOff && mode != TierMode::kDeleting;
}
/// kOff, kOn or kHeld.
TierMode tier_mode_of(const LogOptions& options);

/// A log's relation to its bucket. A log may be stale if it is a backup or was recreated, or if it
/// is still uncompared when another log of its store proves stale.
enum class BucketStanding : std::uint8_t {
  kUncompared,  ///< since it was opened; nothing suggests that it is stale
  kConfirmed,
  kUnconfirmed,   ///< it may be stale, and has the file `oncelog.unconfirmed`
  kContradicted,  ///< the same after kConfirmed, so another writer may be running
};

constexpr bool needs_confirmation(BucketStanding standing) {
  return standing == BucketStanding::kUnconfirmed || standing == BucketStanding::kContradicted;
}

/// A write of `oncelog.manifest`. An empty one has no segments, and starts at the local start.
enum class ManifestEdit : std::uint8_t {
  kNone,
  kRewrite,  ///< a failed attempt to turn tiered storage off may have emptied the file
  kEmpty,
  /// Also stores the permission to delete the objects, so that a later change of the settings
  /// cannot cancel the deletion.
  kEmptyForDeletion,
  kEmptyIfAllLocal,  ///< unless records are only in the bucket
  kHold,             ///< stops local retention; see switch_record.h
};

struct SwitchPlan {
  TierMode interim = TierMode::kOff;  ///< while the settings are stored
  ManifestEdit before_settings = ManifestEdit::kNone;
  ManifestEdit after_settings = ManifestEdit::kNone;
};

/// Plans the change from `current`, the options in force, to `next`.
/// Errors: kPolicyViolation if it would turn tiered storage off without allowing the deletion.
Result<SwitchPlan> plan_switch(const TopicPartition& name, TierMode mode, const LogOptions& current,
                               const LogOptions& next);

void apply_edit(ManifestEdit edit, const LogOptions& next, Offset local_start,
                RemoteManifest& manifest);

}  // namespace oncelog
