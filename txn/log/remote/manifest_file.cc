// Reads a log's copy of its manifest, and reconciles it with the settings and the recovered log.
#include "txn/log/remote/manifest_file.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "recovery/inspect/recorded_loss.h"
#include "recovery/plan/plan.h"
#include "storage/segment/derived_file.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/switch_record.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {

Result<std::optional<RemoteManifest>> read_manifest_copy(FileSystem& files,
                                                         const std::string& directory) {
  const std::string path = directory + '/' + std::string(kManifestCopyFile);
  const Result<std::vector<std::byte>> bytes = read_whole_file(files, path, kWholeObjectBytesMax);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound)
    return std::optional<RemoteManifest>();
  ONCELOG_TRY(bytes.status());
  Result<RemoteManifest> manifest = decode_manifest(*bytes);
  if (!manifest.ok()) return std::move(manifest).error().at(path);
  return std::optional(std::move(manifest).value());
}

Status mark_unconfirmed(FileSystem& files, const std::string& directory) {
  return files.open(directory + '/' + std::string(kUnconfirmedFile), OpenMode::kCreate).status();
}

bool records_disabling(const RemoteManifest& copy) {
  LogOptions options;
  return apply_config(options, copy.settings).ok() && !options.remote_storage_enable &&
         options.remote_delete_on_disable;
}

bool expects_manifest(const RemoteManifest& copy) {
  return copy.serial > 0 &&
         (!copy.segments.empty() || copy.settings.contains("remote.storage.enable"));
}

Status check_can_enable_tiering(const TopicPartition& name, bool has_topic_id,
                                const RemoteOptions& remote) {
  const auto refuse = [&name](const std::string& reason) {
    return make_error(ErrorCode::kInvalidArgument, "cannot set remote.storage.enable: " + reason)
        .at(to_string(name));
  };
  if (name.topic == kOffsetsLogTopic || name.topic == kTransactionLogTopic)
    return refuse("it is an internal topic");
  if (remote.store == nullptr)
    return refuse("the store has no bucket; set remote.storage.url (StoreOptions::remote)");
  if (!has_topic_id) return refuse("the log has no topic id in partition.metadata");
  return {};
}

Status CopyOpener::read(FileSystem& files, const std::string& directory, const TopicPartition& name,
                        const std::optional<LogOptions>& stored, bool is_tool,
                        LogOptions& options) {
  if (stored) stored_mode_ = tier_mode_of(*stored);
  LogOptions current = stored.value_or(LogOptions());
  Result<std::optional<RemoteManifest>> file = read_manifest_copy(files, directory);
  if (!file.ok() && file.error().code != ErrorCode::kDamaged) return file.error();
  if (!was_off() || current.remote_delete_on_disable) fault_ = file.status();
  if (file.ok()) stored_ = std::move(file).value();
  const bool was_tiered =
      stored ? was_on() : !fault_.ok() || (stored_ && !stored_->segments.empty());
  if (was_tiered && is_tool && !options.remote_storage_enable) {
    options.remote_storage_enable = options.remote_copy_disable = true;
    ONCELOG_TRY(validate(options));
  }
  if (!stored) current.remote_storage_enable = was_tiered || options.remote_storage_enable;
  // A crash can separate the settings that turn tiered storage off from the change of the copy.
  const bool stays_off = !current.remote_storage_enable && !options.remote_storage_enable;
  next_ = stays_off ? current : options;
  const TierMode mode = stays_off ? TierMode::kSwitching : tier_mode_of(current);
  ONCELOG_TRY_ASSIGN(const SwitchPlan plan, plan_switch(name, mode, current, next_));
  // Nothing uses the log meanwhile, so one write is enough.
  edit_ = is_wanted() && !is_replica() ? plan.before_settings : plan.after_settings;
  if (is_wanted()) standing_ = BucketStanding::kUncompared;
  if (!is_wanted() && !stored_) return {};
  const Result<FileStat> marker = files.stat(directory + '/' + std::string(kUnconfirmedFile));
  if (marker.ok()) standing_ = BucketStanding::kUnconfirmed;
  return marker.ok() || marker.error().code == ErrorCode::kNotFound ? Status() : marker.status();
}

/// The next sidecar has the new start, so a loss that was accepted is not recorded again.
Status CopyOpener::record_lost_start(FileSystem& files, const RecoveryPlan& plan) const {
  if (is_replica() || !was_on() || !stored_ || plan.read_only) return {};
  const auto& sidecar = plan.sidecar.sidecar;
  const Offset first = std::max(
      {stored_->end, plan.checkpointed.log_start.value_or(0), sidecar ? sidecar->log_start : 0});
  if (stored_->serial == 0 || first >= plan.log_start) return {};
  const DamageFinding loss{DamageFinding::Kind::kShort, {}, -1, first, plan.log_start - 1, {}};
  return record_losses(files, plan.directory, {&loss, 1});
}

Result<std::optional<RemoteManifest>> CopyOpener::fit(const TopicPartition& name,
                                                      const RemoteOptions& remote,
                                                      const LoadedLog& loaded) {
  if (is_wanted() && !loaded.topic_id && (was_on() || (stored_ && !stored_->segments.empty()))) {
    return make_error(ErrorCode::kDamaged,
                      "the tiered log has lost the topic id under which the bucket stores it; "
                      "restore it with `oncelog repair " +
                          loaded.directory + " --topic-id " +
                          (stored_ ? stored_->log.topic_id + '`'
                                   : "ID`, with the id from `oncelog remote list`"))
        .at(loaded.directory + "/partition.metadata");
  }
  if (is_wanted() && (was_off() || !loaded.topic_id))
    ONCELOG_TRY(check_can_enable_tiering(name, loaded.topic_id.has_value(), remote));
  const RemoteLogId log{name, loaded.topic_id ? to_string(*loaded.topic_id) : std::string()};
  // The log may be a backup under another name, which must not use the original's objects.
  const bool is_usable = stored_ && stored_->log == log;
  if (!is_wanted() && !is_usable) return std::optional<RemoteManifest>();
  // Without a copy, any offset may be in the bucket.
  const RemoteManifest before = is_usable ? *stored_ : RemoteManifest{.log = log};
  RemoteManifest copy = before;
  // A copy that waits for the deletion of the objects keeps the start of the switch.
  const bool is_emptied = !is_wanted() && copy.segments.empty() && records_disabling(copy);
  apply_edit(edit_, next_, is_emptied ? copy.start : loaded.log_start, copy);
  // A crash can precede the write of the hold, and release 0.1.6 did not write it.
  if (stored_mode_ == TierMode::kHeld && is_replica() && hold_of(copy) == Hold::kNone)
    set_own_hold(copy);
  const bool is_recreated = !stored_mode_ && !is_usable && loaded.log_end == 0;
  is_stale_ = is_wanted() && !is_replica() && (is_recreated || copy.end > loaded.log_end);
  if (is_replica()) forget_serial_from(copy, loaded.log_end);
  truncate_manifest(copy, loaded.log_end);
  const bool is_changed = is_wanted() ? copy != before
                                      : !before.segments.empty() ||
                                            records_disabling(copy) != records_disabling(before);
  changed_ = is_changed ? std::optional(copy) : std::nullopt;
  return std::optional(std::move(copy));
}

Status CopyOpener::save(FileSystem& files, const std::string& directory) const {
  if (is_stale_) {
    ONCELOG_TRY(mark_unconfirmed(files, directory));
    ONCELOG_TRY(files.sync_directory(directory));
  }
  if (!changed_) return {};
  return replace_file(files, directory, std::string(kManifestCopyFile), encode_manifest(*changed_));
}

}  // namespace oncelog
