// Only durations on the local clock are used, so the clocks of two runs need not agree.
//
// A node that starts from a disk snapshot looks as if it had crashed, although its source may still
// be running. So a run claims the heartbeat at once only if it is missing, or is that of its
// cleanly stopped predecessor. Any other must be unchanged for three intervals and 2 s.
//
// An owner that was paused may have been replaced meanwhile. Its lease therefore lasts only as long
// as that watch, from each read of its own heartbeat.
//
// An outage also silences a live run, so a failed request restarts the watch. After a failed claim,
// the bucket may be refusing only writes, so the watch restarts once a rewrite of the same bytes
// succeeds.
//
// A cluster member must compete only with its own copies, so it owns a heartbeat for its cluster id
// and node id. It then also renews the bucket's, so that a restore still notices it.
#include "txn/log/remote/bucket_run.h"

#include <algorithm>

#include "index/text_files.h"
#include "storage/io/entropy.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {
namespace {

/// Another run counts as alive once its heartbeat has changed this often. One change is no proof:
/// it can be a delayed request of a process that has died, or the announcement of a restore.
constexpr int kRenewalsOfLiveRun = 2;

/// The length of both the owner's lease and another run's watch.
std::int64_t heartbeat_timeout_ns(const RemoteHeartbeat& heartbeat) {
  return (3 * heartbeat.interval_ms + 2000) * 1'000'000;
}

Error barred_error() {
  return make_error(ErrorCode::kRemoteUnavailable,
                    "this node is barred from changing the bucket, because it found another "
                    "running node there; see `oncelog remote unbar --help`");
}

}  // namespace

void BucketRun::require_ownership(std::string_view member) {
  const MutexLock lock(mutex_);
  BucketOwnership shared = BucketOwnership::kShared;
  if (ownership_.compare_exchange_strong(shared, BucketOwnership::kStarting)) member_ = member;
}

Status BucketRun::admit_change() {
  const BucketOwnership ownership = ownership_;
  if (ownership == BucketOwnership::kShared) return {};
  if (ownership == BucketOwnership::kOwner && now_ns() < lease_end_ns_) return {};
  if (ownership == BucketOwnership::kBarred) return barred_error();
  has_refused_ = true;
  const MutexLock lock(failure_mutex_);
  if (last_renewal_.ok()) return ownership_wait_error();
  return make_error(ErrorCode::kRemoteUnavailable,
                    "cannot renew the heartbeat: " + to_string(last_renewal_.error()))
      .with_cause_of(last_renewal_.error());
}

Result<bool> BucketRun::renew(const RemoteHeartbeat& heartbeat,
                              const std::function<Status()>& check_bucket,
                              const std::stop_token& stop) {
  ONCELOG_TRY(check_heartbeat(heartbeat));
  if (ownership_ == BucketOwnership::kShared) {
    ONCELOG_TRY(check_bucket());
    return renew_shared(heartbeat, stop);
  }
  const MutexLock lock(mutex_);
  if (ownership_ == BucketOwnership::kBarred) return save_bar();
  if (token_.empty()) begin(heartbeat);
  const HeartbeatObject object(*store_, counters_, stop, member_);
  // A slow bucket also delays the other run, so only the time between the requests counts.
  const std::int64_t start_ns = now_ns();
  watch_.quiet_ns += std::min(start_ns - renewal_end_ns_, heartbeat.interval_ms * 1'000'000);
  const Status checked = check_bucket();
  Result<bool> must_sync =
      checked.ok() ? claim_or_watch(object, heartbeat) : Result<bool>(checked.error());
  renewal_end_ns_ = now_ns();
  // After an outage, a request of the other run may take as long to time out as this one did.
  if (!must_sync.ok()) watch_.quiet_ns = start_ns - renewal_end_ns_;
  if (ownership_ == BucketOwnership::kBarred) return save_bar();
  if (must_sync.ok() && ownership_ == BucketOwnership::kOwner && !member_.empty()) {
    // A restore and a single node watch only the heartbeat of the whole bucket.
    if (Result<bool> shared = renew_shared(heartbeat, stop); !shared.ok())
      must_sync = std::move(shared);
  }
  const MutexLock failure_lock(failure_mutex_);
  last_renewal_ = must_sync.status();
  return must_sync;
}

/// Writes the bucket's heartbeat without a token. Returns whether it had another writer.
Result<bool> BucketRun::renew_shared(const RemoteHeartbeat& heartbeat,
                                     const std::stop_token& stop) const {
  const HeartbeatObject object(*store_, counters_, stop);
  ONCELOG_TRY_ASSIGN(const StoredHeartbeat last, object.read());
  ONCELOG_TRY(object.renew(last, heartbeat, {}).status());
  return last.beat && last.beat->writer != heartbeat.writer;
}

void BucketRun::begin(const RemoteHeartbeat& heartbeat) {
  stopped_token_ = files().load_stopped_token();
  const std::string seed = io_.has_threads() ? system_entropy() : stopped_token_ + heartbeat.writer;
  token_ = to_string(make_uuid(seed, io_.clock().wall_ms(), now_ns()));
  files().save_running(token_);
  renewal_end_ns_ = now_ns();
}

/// A copy of a virtual machine with its memory has the same token, but sends other serial numbers.
bool BucketRun::is_own(const StoredHeartbeat& found) const {
  return found.beat && found.token == token_ && found.beat->serial <= sent_serial_;
}

void BucketRun::extend_lease(const RemoteHeartbeat& heartbeat) {
  watch_ = Watch();
  lease_end_ns_ = now_ns() + heartbeat_timeout_ns(heartbeat);
  ownership_ = BucketOwnership::kOwner;
}

/// Watches a heartbeat that is not this run's. Returns whether it is new.
bool BucketRun::observe(const StoredHeartbeat& found) {
  const bool was_watching = ownership_ == BucketOwnership::kWatching;
  if (was_watching && found.contents.lines == watch_.last.contents.lines) return false;
  const int renewals = watch_.renewals + (found.beat && watch_.last.beat ? 1 : 0);
  watch_ = {found, renewals};
  ownership_ =
      renewals < kRenewalsOfLiveRun ? BucketOwnership::kWatching : BucketOwnership::kBarred;
  return true;
}

Result<bool> BucketRun::claim_or_watch(const HeartbeatObject& object,
                                       const RemoteHeartbeat& heartbeat) {
  ONCELOG_TRY_ASSIGN(const StoredHeartbeat found, object.read());
  const bool is_starting = ownership_ == BucketOwnership::kStarting;
  const bool is_released = is_starting && !found.token.empty() && found.token == stopped_token_;
  const bool is_unused = found.is_missing() && ownership_ != BucketOwnership::kWatching;
  if (is_own(found)) {
    extend_lease(heartbeat);  // before the write, so that deletions can free a full bucket
  } else if (!is_released && !is_unused) {
    if (observe(found)) return !is_starting;
    // While the bucket refuses writes, a live run is silent too. A failure restarts the watch.
    if (watch_.has_failed_claim) ONCELOG_TRY(object.rewrite(found));
    watch_.has_failed_claim = false;
    if (watch_.quiet_ns < heartbeat_timeout_ns(found.beat.value_or(RemoteHeartbeat())))
      return false;
  }
  sent_serial_ = found.next_serial();
  const Result<StoredHeartbeat> written = object.renew(found, heartbeat, token_);
  watch_.has_failed_claim = !written.ok();
  ONCELOG_TRY(written.status());
  if (!is_own(*written)) return observe(*written);
  extend_lease(heartbeat);
  return has_refused_.exchange(false);
}

/// Returns the error of a barred run's renewal.
Error BucketRun::save_bar() {
  const Status saved = has_saved_bar_ ? Status() : files().save_bar();
  has_saved_bar_ = saved.ok();
  Error error = barred_error();
  if (watch_.last.beat) error.message += "; the other one is " + watch_.last.beat->writer;
  if (!saved.ok()) error.message += "; a restart may lose the bar: " + to_string(saved.error());
  return error;
}

void BucketRun::finish() {
  const MutexLock lock(mutex_);
  if (token_.empty()) return;
  if (ownership_ == BucketOwnership::kBarred) static_cast<void>(save_bar());
  if (ownership_ == BucketOwnership::kOwner) files().save_stopped(token_);
  if (ownership_ == BucketOwnership::kStarting && !stopped_token_.empty())
    files().save_stopped(stopped_token_);
}

}  // namespace oncelog
