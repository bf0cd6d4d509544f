// Settings that may be stored as tiered always have a manifest with the log start offset: it is
// written before they turn tiered storage on, and emptied after they turn it off.
#include "txn/log/remote/tier_mode.h"

#include "txn/log/remote/manifest.h"
#include "txn/log/remote/switch_record.h"
#include "txn/log/settings/user_data.h"

namespace oncelog {

TierMode tier_mode_of(const LogOptions& options) {
  if (!options.remote_storage_enable) return TierMode::kOff;
  return options.remote_copy_disable && options.remote_delete_on_disable ? TierMode::kHeld
                                                                         : TierMode::kOn;
}

Result<SwitchPlan> plan_switch(const TopicPartition& name, TierMode mode, const LogOptions& current,
                               const LogOptions& next) {
  using Edit = ManifestEdit;
  constexpr TierMode kSwitching = TierMode::kSwitching;
  if (!has_tiers(mode)) {
    return next.remote_storage_enable ? SwitchPlan{kSwitching, Edit::kEmpty, Edit::kEmpty}
                                      : SwitchPlan{mode};
  }
  if (next.remote_storage_enable) {
    SwitchPlan plan{mode, mode == kSwitching ? Edit::kRewrite : Edit::kNone};
    if (!current.remote_storage_enable) plan.after_settings = Edit::kEmpty;
    if (tier_mode_of(current) == TierMode::kOn && tier_mode_of(next) == TierMode::kHeld)
      plan.after_settings = Edit::kHold;
    // The other replicas may have turned tiering off, and the bucket may have been replaced since.
    // A copy that listed segments would reject the new bucket's manifest as outdated.
    if (tier_mode_of(current) == TierMode::kHeld && !next.remote_copy_disable)
      plan.after_settings = Edit::kEmptyIfAllLocal;
    return plan;
  }
  if (next.remote_delete_on_disable)
    return SwitchPlan{kSwitching, Edit::kNone, Edit::kEmptyForDeletion};
  if (!current.remote_storage_enable) return SwitchPlan{kSwitching, Edit::kNone, Edit::kEmpty};
  return make_error(ErrorCode::kPolicyViolation,
                    "the log is tiered, but the options have remote.storage.enable=false; set "
                    "remote.log.copy.disable=true to stop uploads, or "
                    "remote.log.delete.on.disable=true to delete its records in the bucket")
      .at(to_string(name));
}

void apply_edit(ManifestEdit edit, const LogOptions& next, Offset local_start,
                RemoteManifest& manifest) {
  if (edit == ManifestEdit::kNone || edit == ManifestEdit::kRewrite) return;
  if (edit == ManifestEdit::kHold) return set_own_hold(manifest);
  if (edit == ManifestEdit::kEmptyIfAllLocal && manifest.start != local_start) return;
  reset_manifest(manifest, local_start);
  if (edit == ManifestEdit::kEmptyForDeletion) {
    manifest.settings = stored_config(next);
    manifest.settings.erase(kUserDataSetting);  // a line of the manifest cannot hold its bytes
  }
}

}  // namespace oncelog
