// Every change is durable before readers see it, except a truncation, which a load would repeat.
#include "txn/log/remote/manifest_copy.h"

#include <algorithm>
#include <string>
#include <utility>

#include "storage/base/assert.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/remote/switch_record.h"

namespace oncelog {

ManifestCopy::ManifestCopy(const LogContext& log, std::function<void()> on_change)
    : metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      gate_(log.gate),
      segments_(log.segments),
      on_change_(std::move(on_change)) {}

ManifestCopy::Ptr ManifestCopy::stored() const {
  const MutexLock lock(mutex_);
  return copy_;
}

bool ManifestCopy::awaits_bucket() const {
  if (!is_tiered()) return false;
  const LeaderEpoch epoch = assigned_epoch_;
  return is_unconfirmed() || (epoch >= 0 && epoch < required_epoch_) ||
         segments_.view().offsets().written_end < required_end_;
}

void ManifestCopy::require_position_of(const RemoteManifest& manifest) {
  required_end_ = manifest.end;
  required_epoch_ = manifest.writer_epoch;
}

bool ManifestCopy::is_replica() const {
  return metadata_.options().effective_visibility() == Visibility::kEmbedder;
}

bool ManifestCopy::is_held() const {
  const Ptr copy = get();
  return copy != nullptr && hold_of(*copy) != Hold::kNone;
}

void ManifestCopy::pass_on_hold(const RemoteManifest& manifest, RemoteManifest& next) const {
  if (is_switch_record(manifest)) return;
  // An emptied manifest ends the switch. In a copy, its settings would be a hold.
  if (records_disabling(manifest)) return next.settings.clear();
  const std::int64_t first_read = sync_->switch_serial;
  const bool may_precede_switch = hold_of(*stored()) == Hold::kOwn && !manifest.segments.empty() &&
                                  (first_read == 0 || manifest.serial <= first_read);
  if (may_precede_switch || mode() == TierMode::kHeld) set_own_hold(next);
}

bool ManifestCopy::refuses_changes() const {
  return is_tiered() && is_unconfirmed() && !segments_.embedder_sets_high_watermark();
}

RetentionSettings ManifestCopy::local_limits() const {
  return is_tiered() && !is_switching() && !is_paused_ && !is_held()
             ? local_retention_of(metadata_.options())
             : total_retention_of(metadata_.options());
}

RetentionSettings ManifestCopy::total_limits() const {
  return total_retention_of(limits_.extend(metadata_.options()));
}

bool ManifestCopy::awaits_limits() const {
  return is_tiered() && !limits_.are_known() && expects_manifest(*stored());
}

Offset ManifestCopy::deletable_end() const {
  if (!is_tiered()) return kUnlimited;
  if (is_held()) return std::min(stored()->end, segments_.local_start().offset);
  return std::min(stored()->end,
                  std::max(sync_->audited_end.load(), segments_.local_start().offset));
}

void ManifestCopy::publish(Ptr copy, bool is_tiered) {
  ONCELOG_ASSERT(is_tiered ? copy != nullptr : copy == nullptr || copy->segments.empty());
  ONCELOG_ASSERT(copy == nullptr || copy->start <= copy->end);
  if (!is_tiered || (needs_restart_ && copy->end >= segments_.local_start().offset))
    needs_restart_ = false;
  if (!is_tiered) mode_ = copy != nullptr ? TierMode::kDeleting : TierMode::kOff;
  // Later uploads of these offsets have other objects.
  if (copy != nullptr && copy->end < sync_->audited_end) sync_->audited_end = copy->end;
  if (copy != nullptr && hold_of(*copy) != Hold::kNone) sync_->audited_end = 0;
  {
    const MutexLock lock(mutex_);
    copy_.swap(copy);
  }
  if (is_tiered && !has_tiers(mode_)) mode_ = TierMode::kSwitching;
  on_change_();
}

void ManifestCopy::open(std::optional<RemoteManifest> copy) {
  if (!copy) return;
  publish(std::make_shared<const RemoteManifest>(*std::move(copy)),
          metadata_.options().remote_storage_enable);
  settle();
}

void ManifestCopy::settle() {
  ONCELOG_ASSERT(is_tiered() == metadata_.options().remote_storage_enable);
  if (is_tiered()) mode_ = tier_mode_of(metadata_.options());
  limits_.settle(metadata_.options());
}

Offset ManifestCopy::on_load(const LoadedLog& loaded) {
  Ptr copy = get();
  if (copy == nullptr) return 0;
  sync_->invalidate();
  sync_->history = BucketHistory::kUnknown;
  if (copy->end > loaded.log_end) {
    const auto truncated = std::make_shared<RemoteManifest>(*copy);
    if (is_replica()) forget_serial_from(*truncated, loaded.log_end);
    truncate_manifest(*truncated, loaded.log_end);
    copy = truncated;
    is_saved_ = false;
    publish(copy, true);
  }
  // An interrupted restart leaves this state, perhaps without the producers.
  needs_restart_ = copy->end < loaded.log_start && loaded.log_end == loaded.log_start;
  on_change_();
  return copy->start;
}

void ManifestCopy::ensure_saved(const Done& done) {
  is_saved_ ? done({}) : save(stored(), is_tiered(), done);
}

void ManifestCopy::reset(Offset offset, const Done& done) {
  if (!is_tiered()) return done({});
  const auto copy = std::make_shared<RemoteManifest>(*stored());
  if (is_replica()) forget_serial_from(*copy, offset);
  reset_manifest(*copy, offset);
  save(copy, true, done);
}

/// A null `copy` removes the file.
void ManifestCopy::save(const Ptr& copy, bool is_tiered, const Done& done) {
  const auto plan = [directory = metadata_.directory(), copy] {
    FileChange change{std::string(kManifestCopyFile), std::nullopt};
    if (copy != nullptr) change.bytes = encode_manifest(*copy);
    return FileUpdate{directory, {{std::move(change)}}};
  };
  tasks_.save(plan, [this, copy, is_tiered, done](const Status& saved) {
    is_saved_ = saved.ok();
    if (saved.ok()) publish(copy, is_tiered);
    done(saved);
  });
}

void ManifestCopy::update(Change change, Done done) {
  const auto start = [this, change = std::move(change)](const Done& end) {
    const Ptr before = get();
    if (before == nullptr) return end(make_error(ErrorCode::kBusy, "tiered storage was disabled"));
    const auto copy = std::make_shared<RemoteManifest>(*before);
    if (const Status changed = change(*copy); !changed.ok()) return end(changed);
    if (is_saved_ && *copy == *before) return end({});
    save(copy, true, end);
  };
  enqueue(start, std::move(done));
}

Status ManifestCopy::check_not_switching() const {
  if (!is_switching()) return {};
  return make_error(ErrorCode::kBusy,
                    "a change of remote.storage.enable is unfinished; if it has failed, set the "
                    "options again");
}

void ManifestCopy::begin_switch(const SwitchPlan& plan, const LogOptions& next, Done done) {
  ONCELOG_ASSERT(plan.interim == TierMode::kSwitching);
  if (is_tiered()) mode_ = plan.interim;  // otherwise once it has a manifest
  save_edit(plan.before_settings, next, std::move(done));
}

void ManifestCopy::finish_switch(const SwitchPlan& plan, const LogOptions& next, Done done) {
  ONCELOG_ASSERT(is_switching() == (plan.interim == TierMode::kSwitching));
  save_edit(plan.after_settings, next, std::move(done));
}

void ManifestCopy::save_edit(ManifestEdit edit, const LogOptions& next, Done done) {
  if (edit == ManifestEdit::kNone) return done({});
  const auto start = [this, edit, next](const Done& end) {
    const Ptr before = stored();
    const auto copy = std::make_shared<RemoteManifest>(
        before ? *before : RemoteManifest{.log = {metadata_.name(), metadata_.topic_id()}});
    apply_edit(edit, next, segments_.local_start().offset, *copy);
    if (edit == ManifestEdit::kEmptyIfAllLocal && before && *copy == *before) return end({});
    if (!is_tiered()) require_position_of({});
    save(copy, next.remote_storage_enable, [this, end](const Status& saved) {
      gate_.cancel_for(LogOperation::kRoleChange);  // a sync may be about to empty the manifest
      sync_->switch_serial = 0;
      end(saved);
    });
  };
  enqueue(start, std::move(done));
}

void ManifestCopy::begin_deleting(Done done) {
  const auto start = [this](const Done& end) {
    const RemoteManifest empty{.log = {metadata_.name(), metadata_.topic_id()}};
    if (stored() == nullptr) publish(std::make_shared<const RemoteManifest>(empty), false);
    end({});
  };
  enqueue(start, std::move(done));
}

void ManifestCopy::remove(Done done) {
  enqueue([this](const Done& end) { is_tiered() ? end({}) : save(nullptr, false, end); },
          std::move(done));
}

void ManifestCopy::set_standing(BucketStanding standing) {
  if (needs_confirmation(standing_.exchange(standing)) != needs_confirmation(standing))
    on_change_();
}

void ManifestCopy::save_standing(Done done) {
  const auto start = [this](const Done& end) {
    FileChange change{std::string(kUnconfirmedFile), std::nullopt};
    if (is_unconfirmed()) change.bytes.emplace();
    tasks_.save(
        [directory = metadata_.directory(), change] {
          return FileUpdate{directory, {{change}}};
        },
        end);
  };
  enqueue(start, std::move(done));
}

void ManifestCopy::enqueue(Start start, Done done) {
  tasks_.start(run_change(std::move(start)), std::move(done));
}

Task<Status> ManifestCopy::run_change(Start start) {
  const Admission admission = co_await gate_.enter(LogOperation::kManifestSave);
  ONCELOG_CO_TRY(lifecycle_.check_writable());
  co_return co_await completion([&](const Done& done) { start(done); });
}

}  // namespace oncelog
