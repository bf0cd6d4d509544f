// Every change is durable before readers see it, except a truncation, which a load would repeat.
#include "txn/engine/remote/manifest_copy.h"

#include <string>
#include <utility>

#include "txn/engine/remote/manifest.h"
#include "txn/engine/remote/manifest_file.h"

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

void ManifestCopy::publish(Ptr copy, bool is_tiered) {
  if (!is_tiered || (needs_restart_ && copy->end >= segments_.local_start().offset))
    needs_restart_ = false;
  if (!is_tiered) is_tiered_ = false;
  // Later uploads of these offsets have other objects.
  if (copy != nullptr && copy->end < sync_->audited_end) sync_->audited_end = copy->end;
  {
    const MutexLock lock(mutex_);
    copy_.swap(copy);
  }
  is_tiered_ = is_tiered;
  on_change_();
}

void ManifestCopy::open(std::optional<RemoteManifest> copy) {
  if (!copy) return;
  publish(std::make_shared<const RemoteManifest>(*std::move(copy)),
          metadata_.options().remote_storage_enable);
}

Offset ManifestCopy::on_load(const LoadedLog& loaded) {
  Ptr copy = get();
  if (copy == nullptr) return 0;
  sync_->invalidate();
  if (copy->end > loaded.log_end) {
    const auto truncated = std::make_shared<RemoteManifest>(*copy);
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
    is_saved_&&* copy == *before ? end({}) : save(copy, true, end);
  };
  enqueue(start, std::move(done));
}

/// A copy without segments, at the local start.
ManifestCopy::Ptr ManifestCopy::emptied() const {
  const Ptr before = stored();
  RemoteManifest copy =
      before ? *before : RemoteManifest{.log = {metadata_.name(), metadata_.topic_id()}};
  reset_manifest(copy, segments_.local_start().offset);
  return std::make_shared<const RemoteManifest>(std::move(copy));
}

Status ManifestCopy::check_not_switching() const {
  if (!is_switching_) return {};
  return make_error(ErrorCode::kBusy,
                    "a change of remote.storage.enable is unfinished; if it has failed, set the "
                    "options again");
}

void ManifestCopy::begin_switch(const LogOptions& options, Done done) {
  const bool was_switching = is_switching_.exchange(true);
  if (!options.remote_storage_enable) return done({});
  // If the log is tiered already, a failed attempt to turn that off may have emptied the file.
  enqueue([this](const Done& end) { switch_to(is_tiered() ? stored() : emptied(), true, end); },
          [this, was_switching, done = std::move(done)](const Status& saved) {
            if (!saved.ok()) is_switching_ = was_switching;
            done(saved);
          });
}

void ManifestCopy::switch_to(const Ptr& copy, bool is_tiered, const Done& done) {
  save(copy, is_tiered, [this, done](const Status& saved) {
    gate_.cancel_for(LogOperation::kRoleChange);  // a sync may be about to empty the manifest
    done(saved);
  });
}

/// Replicas hold these settings before they turn tiered storage off. If this one resumes instead,
/// another may have deleted the objects, so it must read the manifest before it deletes a segment.
bool ManifestCopy::may_be_obsolete(const LogOptions& next) const {
  const LogOptions& now = metadata_.options();
  return is_tiered() && now.remote_copy_disable && now.remote_delete_on_disable &&
         !next.remote_copy_disable && stored()->start == segments_.local_start().offset;
}

void ManifestCopy::apply(const LogOptions& options, Done done) {
  const auto is_unchanged = [this, options] {
    return options.remote_storage_enable == is_tiered() &&
           metadata_.options().remote_storage_enable == is_tiered() && !may_be_obsolete(options);
  };
  if (is_unchanged()) return done({});
  const auto start = [this, options, is_unchanged](const Done& end) {
    if (is_unchanged()) return end({});
    const auto copy = std::make_shared<RemoteManifest>(*emptied());
    if (options.remote_storage_enable) {
      copy->settings.clear();
    } else if (options.remote_delete_on_disable) {
      copy->settings = stored_config(options);  // see `records_disabling`
    }
    switch_to(copy, options.remote_storage_enable, end);
  };
  enqueue(start, std::move(done));
}

void ManifestCopy::remove(Done done) {
  enqueue([this](const Done& end) { is_tiered() ? end({}) : save(nullptr, false, end); },
          std::move(done));
}

void ManifestCopy::set_unconfirmed(bool is_unconfirmed) {
  if (is_unconfirmed_.exchange(is_unconfirmed) != is_unconfirmed) on_change_();
}

void ManifestCopy::save_unconfirmed(Done done) {
  const auto start = [this](const Done& end) {
    FileChange change{std::string(kUnconfirmedFile), std::nullopt};
    if (is_unconfirmed_) change.bytes.emplace();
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
