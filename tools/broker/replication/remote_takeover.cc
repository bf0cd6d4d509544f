// The manifest is read on a pool of its own, so that a slow bucket delays no other work.
#include "tools/broker/replication/remote_takeover.h"

#include <algorithm>
#include <utility>

#include "oncelog/bucket_history.h"
#include "oncelog/bucket_ownership.h"

#include "storage/base/assert.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/replica_condition.h"
#include "tools/broker/replication/tiering_exit.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/failure_cause.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kManifestPool = "<manifest>";
/// One failed renewal of the heartbeat makes writes fail for 10 s, and must not be enough.
constexpr std::int64_t kLostBucketMs = 20'000;

/// An empty one if there is none. `Log::restart_from_remote` decides whether it was lost.
Result<RemoteManifest> read_bucket_manifest(ObjectStore* bucket, const Log& log,
                                            const std::stop_token& stop) {
  if (bucket == nullptr) {
    return make_error(ErrorCode::kRemoteUnavailable,
                      "the log is tiered, but the broker has no bucket; set "
                      "remote.log.storage.system.enable=true and remote.storage.url");
  }
  Result<RemoteManifest> manifest =
      read_remote_manifest(*bucket, {log.name(), log.topic_id()}, stop);
  if (!manifest.ok() && manifest.error().code == ErrorCode::kNotFound) return RemoteManifest();
  return manifest;
}

/// Returns the text of the event; empty if the bucket contradicts no committed record.
Result<std::string> describe_contradiction(const Log& log, const RemoteManifest& manifest) {
  ONCELOG_TRY_ASSIGN(const LogState state, log.partial_state());
  const LogOffsets offsets = log.offsets();
  const Offset divergence =
      first_divergence(state.leader_epochs, manifest.leader_epochs, manifest.end);
  const Offset first = std::max(divergence, offsets.local_start);
  if (divergence == manifest.end || first >= offsets.high_watermark) return std::string();
  return text(
      "the bucket has other records than the committed offsets {} to {}; they are kept in "
      "{}.*-stray",
      first, offsets.high_watermark - 1, log.directory());
}

}  // namespace

RemoteTakeover::RemoteTakeover(std::shared_ptr<ReplicationContext> context,
                               std::shared_ptr<Log> log,
                               std::shared_ptr<const TieringExit> tiering_exit, LeaderEpoch epoch)
    : context_(std::move(context)),
      log_(std::move(log)),
      tiering_exit_(std::move(tiering_exit)),
      epoch_(epoch) {}

void RemoteTakeover::read_manifest(std::function<void(LogEnd)> read) {
  const auto received = [this, read = std::move(read),
                         start_ms = context_->now_ms()](Result<RemoteManifest> manifest) {
    if (stop_.stop_requested()) return;
    if (!log_->remote_state().manifest) manifest = RemoteManifest();  // tiering was turned off
    if (manifest.ok()) {
      manifest_ = std::move(manifest).value();
      outage_start_ms_.reset();
    } else {
      note_failure(manifest.error(), start_ms);
      if (!may_leave_bucket())
        return retry_later(manifest.error(), [this, read] { read_manifest(read); });
    }
    failures_ = 0;
    read({manifest_.last_batch.leader_epoch, manifest_.end});
  };
  ask_on(
      context_->loop, kManifestPool,
      [bucket = context_->options.bucket, log = log_, stop = stop_.get_token()] {
        return read_bucket_manifest(bucket.get(), *log, stop);
      },
      context_->guard(weak_from_this(), received));
}

void RemoteTakeover::lead(std::function<void(Status)> done) {
  ONCELOG_ASSERT(!done_ && !is_pausing_ && !stop_.stop_requested());
  done_ = std::move(done);
  if (may_leave_bucket()) return leave_bucket();
  // In an earlier epoch, the comparison would also upload. If this call fails, so does that.
  log_->resign_leadership(on_loop<Status>(
      context_->loop, context_->guard(weak_from_this(), [this](const Status&) { compare(); })));
}

/// Rule A: only an operator replaces a leader's committed records that differ from the bucket's.
/// See docs/guides/tiered-storage.md#the-two-rules. The replica may have appended since its last
/// comparison, so this compares again, also after an unclean election. After
/// `oncelog remote adopt`, the log awaits the bucket although it differs.
void RemoteTakeover::compare() {
  if (stop_.stop_requested()) return finish(make_error(ErrorCode::kBusy, "the role has ended"));
  const auto compared = [this](const Status& synced) {
    if (stop_.stop_requested()) return finish(make_error(ErrorCode::kBusy, "the role has ended"));
    const BucketHistory history = bucket_history(*context_->options.store, log_->name());
    const auto has = [&synced](ErrorCode code) {
      return !synced.ok() && synced.error().code == code;
    };
    // A log that agrees is also busy while its high watermark is below the bucket's end.
    if (has(ErrorCode::kRemoteUnavailable) ||
        (has(ErrorCode::kBusy) && history != BucketHistory::kSame))
      return on_step_failed(synced.error());
    const bool differs = history == BucketHistory::kForked || history == BucketHistory::kChanged;
    differs && !log_->remote_state().awaits_bucket ? assign_epoch() : report_contradiction();
  };
  log_->sync_remote(on_loop<Status>(context_->loop, context_->guard(weak_from_this(), compared)));
}

void RemoteTakeover::report_contradiction() {
  if (has_compared_) return restart_log();
  const auto compared = [this](const Result<std::string>& event) {
    if (event.ok() && !event->empty()) {
      ++context_->counters.committed_truncations;
      log_event(Level::kError, "committed_records_truncated", to_string(log_->name()), *event);
    }
    has_compared_ = event.ok();
    if (stop_.stop_requested()) return finish(make_error(ErrorCode::kBusy, "the role has ended"));
    event.ok() ? restart_log() : on_step_failed(event.error());
  };
  ask_on(
      context_->loop, data_dir_of(log_->directory()),
      [log = log_, manifest = manifest_] { return describe_contradiction(*log, manifest); },
      context_->guard(weak_from_this(), compared));
}

void RemoteTakeover::restart_log() {
  const auto restarted = [this, before = log_->offsets().acknowledged_end](const Status& status) {
    if (stop_.stop_requested()) return finish(status);
    if (!status.ok()) return on_step_failed(status.error());
    const Offset end = log_->offsets().acknowledged_end;
    if (end != before) {
      log_event(Level::kWarn, "replica_truncated", to_string(log_->name()),
                text("moved the log's end from offset {} to {}, to continue the bucket's records",
                     before, end));
    }
    finish(status);
  };
  log_->restart_from_remote(
      epoch_, on_loop<Status>(context_->loop, context_->guard(weak_from_this(), restarted)));
}

/// A damaged last replica serves what it can, and a log that is no longer tiered needs no bucket.
void RemoteTakeover::on_step_failed(const Error& error) {
  if (error.code == ErrorCode::kFencedLeaderEpoch) return finish(error);
  if (shows_damage(error) || !log_->remote_state().manifest) return assign_epoch();
  note_failure(error, context_->now_ms());
  may_leave_bucket() ? leave_bucket() : retry_later(error, [this] { compare(); });
}

/// The wait for the heartbeat, a fenced node and a failing disk are not failures of the bucket.
void RemoteTakeover::note_failure(const Error& error, std::int64_t since_ms) {
  const bool is_remote =
      error.code == ErrorCode::kRemoteUnavailable || error.code == ErrorCode::kRemoteCorrupt;
  if (!is_remote || bucket_ownership(*context_->options.store) == BucketOwnership::kBarred)
    return outage_start_ms_.reset();
  if (!outage_start_ms_) outage_start_ms_ = since_ms;
  last_failure_ms_ = context_->now_ms();
}

/// The last failure must be recent, because the bucket can return during the survey.
bool RemoteTakeover::may_leave_bucket() const {
  constexpr std::int64_t kRecentMs = 1000;
  return tiering_exit_->is_pending() && outage_start_ms_ &&
         last_failure_ms_ - *outage_start_ms_ >= kLostBucketMs &&
         context_->now_ms() - last_failure_ms_ <= kRecentMs;
}

void RemoteTakeover::leave_bucket() {
  const LogOffsets offsets = log_->offsets();
  std::string event = text(
      "leader epoch {} starts without the bucket, which has failed for {} s; any uploaded records "
      "from offset {} on are given up, and their offsets are assigned again",
      epoch_, (last_failure_ms_ - outage_start_ms_.value_or(0)) / 1000, offsets.acknowledged_end);
  if (offsets.log_start < offsets.local_start) {
    event += text(
        "; offsets {} to {} are not on this disk, and are kept until all replicas are online, or "
        "you delete them with kafka-delete-records.sh",
        offsets.log_start, offsets.local_start - 1);
  }
  if (log_->remote_state().needs_restart)
    event += "; appends fail until then, because the log is empty and lacks its oncelog.manifest";
  log_event(Level::kError, "bucket_abandoned", to_string(log_->name()), event);
  has_left_bucket_ = true;
  assign_epoch();
}

void RemoteTakeover::assign_epoch() {
  log_->assign_leader_epoch(
      epoch_, on_loop<Status>(context_->loop,
                              context_->guard(weak_from_this(),
                                              [this](const Status& status) { finish(status); })));
}

void RemoteTakeover::retry_later(const Error& error, const std::function<void()>& step) {
  if (is_new_cause(error, logged_cause_)) {
    log_event(Level::kError, "leadership_delayed", to_string(log_->name()),
              text("leader epoch {} waits for the bucket, because this replica may lack uploaded "
                   "records: {}",
                   epoch_, to_string(error)));
  }
  failures_ = std::min(failures_ + 1, ReplicationContext::kFailuresToLongestBackoff);
  is_pausing_ = true;
  context_->loop.after(context_->backoff_ms(failures_),
                       context_->guard(weak_from_this(), [this, step] {
                         if (std::exchange(is_pausing_, false)) step();
                       }));
}

void RemoteTakeover::cancel() {
  if (!stop_.request_stop()) return;
  const bool is_idle = std::exchange(is_pausing_, false);
  if (!done_) return;
  if (!is_idle) return log_->resign_leadership(nullptr);  // ends the wait for the bucket
  context_->loop.post(context_->guard(
      weak_from_this(), [this] { finish(make_error(ErrorCode::kBusy, "the role has ended")); }));
}

void RemoteTakeover::finish(const Status& status) {
  std::exchange(done_, nullptr)(status);
}

}  // namespace oncelog::tools::broker
