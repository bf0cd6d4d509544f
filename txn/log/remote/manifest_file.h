// `oncelog.manifest`: decides from it and from the settings whether a log is tiered when it opens.
//
// THREADS  any thread; calls block.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/log_options.h"
#include "oncelog/remote.h"

#include "recovery/plan/recover.h"
#include "storage/internal/own_files.h"
#include "txn/log/remote/tier_mode.h"

namespace oncelog {

/// Creates that file. The caller syncs the directory.
Status mark_unconfirmed(FileSystem& files, const std::string& directory);
/// Whether the copy was emptied by settings that allowed the deletion of the objects.
bool records_disabling(const RemoteManifest& copy);
/// Whether the copy was taken from the bucket, and tiered storage has not been turned off since.
bool expects_manifest(const RemoteManifest& copy);

/// kInvalidArgument unless tiered storage can be turned on for this log.
Status check_can_enable_tiering(const TopicPartition& name, bool has_topic_id,
                                const RemoteOptions& remote);

/// The steps of opening a log that concern its copy, in their order.
class CopyOpener {
 public:
  /// `stored` are the log's settings so far, if they are known. A tool that does not store its
  /// `options` gets them with tiered storage turned on, if the log has a history in the bucket.
  /// Errors: kPolicyViolation, I/O errors.
  Status read(FileSystem& files, const std::string& directory, const TopicPartition& name,
              const std::optional<LogOptions>& stored, bool is_tool, LogOptions& options);
  /// Records the loss of first segments that were not uploaded, which recovery takes for the work
  /// of retention. It precedes the application of `plan`.
  Status record_lost_start(FileSystem& files, const RecoveryPlan& plan) const;
  /// Makes the copy fit the recovered log. Returns nothing if it has none. Errors:
  /// kInvalidArgument; kDamaged if a tiered log has lost its topic id.
  Result<std::optional<RemoteManifest>> fit(const TopicPartition& name, const RemoteOptions& remote,
                                            const LoadedLog& loaded);
  /// Stores the result of `fit` if the file differs.
  Status save(FileSystem& files, const std::string& directory) const;

  /// Whether the log may not open unless its new settings are stored.
  bool changes_tiering() const { return is_wanted() != was_on(); }
  BucketStanding standing() const { return is_stale_ ? BucketStanding::kUnconfirmed : standing_; }
  /// Whether tiered storage is wanted, and nothing shows that the log has used it so far.
  bool starts_tiering() const {
    return is_wanted() && (was_off() || (!was_on() && !stored_ && fault_.ok()));
  }
  /// Why the file was ignored, if it was.
  const Status& fault() const { return fault_; }

 private:
  bool is_wanted() const { return next_.remote_storage_enable; }
  bool is_replica() const { return next_.effective_visibility() == Visibility::kEmbedder; }
  bool was_on() const { return stored_mode_ && has_tiers(*stored_mode_); }
  bool was_off() const { return stored_mode_ == TierMode::kOff; }

  std::optional<TierMode> stored_mode_;  // none if the stored settings are unknown
  LogOptions next_;                      // those of `edit_`
  ManifestEdit edit_ = ManifestEdit::kNone;
  BucketStanding standing_ = BucketStanding::kConfirmed;  // as the files have it
  bool is_stale_ = false;                                 // as recovery has found it
  Status fault_;
  std::optional<RemoteManifest> stored_;
  std::optional<RemoteManifest> changed_;
};

}  // namespace oncelog
