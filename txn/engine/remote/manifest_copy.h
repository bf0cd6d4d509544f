// An open log's copy of its manifest, which holds the log start offset that readers see. The
// rest of the engine knows only the LocalStart.
//
// INVARIANTS
//   The copy agrees with the log, and ends at or below its end whenever appends are accepted.
//   Only segments below the end of the durable copy are deleted locally. So a reader that takes the
//   copy after the local start finds every offset in one of the tiers.
// THREADS  the shard's driver, except where marked.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "oncelog/log_options.h"
#include "oncelog/remote.h"

#include "recovery/plan/recover.h"
#include "storage/base/thread_annotations.h"
#include "txn/engine/remote/bucket_limits.h"
#include "txn/engine/remote/sync_state.h"
#include "txn/engine/state/log_context.h"

namespace oncelog {

class ManifestCopy {
 public:
  using Ptr = std::shared_ptr<const RemoteManifest>;
  using Change = std::function<Status(RemoteManifest&)>;

  /// `on_change` is called after each change.
  ManifestCopy(const LogContext& log, std::function<void()> on_change);

  // ---- any thread
  bool is_tiered() const { return is_tiered_.load(std::memory_order_acquire); }
  /// Null unless the log is tiered.
  Ptr get() const { return is_tiered() ? stored() : nullptr; }
  /// As `get`, and after disabling also the empty copy that waits for the objects' deletion.
  Ptr stored() const ONCELOG_EXCLUDES(mutex_);
  /// See `begin_switch`. The check fails with kBusy.
  bool is_switching() const { return is_switching_; }
  Status check_not_switching() const;
  bool needs_restart() const { return needs_restart_; }
  /// See `Log::pause_uploads`.
  bool is_paused() const { return is_paused_; }
  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  bool is_unconfirmed() const { return is_unconfirmed_; }
  /// See `RemoteState::awaits_bucket`.
  bool awaits_bucket() const { return is_tiered() && is_unconfirmed_; }
  const std::shared_ptr<SyncState>& sync() const { return sync_; }

  // ---- retention
  BucketLimits& limits() { return limits_; }
  const BucketLimits& limits() const { return limits_; }

  // ---- loads
  /// REQUIRES: no other thread can reach the log yet.
  void open(std::optional<RemoteManifest> copy);
  /// Fits the copy to a recovered log, and returns its start, or 0 if the log is not tiered. Call
  /// `ensure_saved` before the log accepts appends.
  Offset on_load(const LoadedLog& loaded);
  /// These two REQUIRE that the log is being reloaded.
  void ensure_saved(const Done& done);
  void reset(Offset offset, const Done& done);

  // ---- changes. They are made one at a time, in order, and never during a reload.
  /// kBusy if the log is not tiered by then.
  void update(Change change, Done done);
  /// Precedes the storing of settings that turn tiered storage on or off. The next open may find
  /// them stored even after an error, so until `end_switch` the log must suit both: the copy holds
  /// the log start offset, the bucket is not used, and local retention deletes nothing.
  void begin_switch(const LogOptions& options, Done done);
  void end_switch() { is_switching_ = false; }
  /// Turns tiered storage on or off, as settings that were just stored say.
  void apply(const LogOptions& options, Done done);
  /// Removes the file, unless the log is tiered.
  void remove(Done done);
  /// Takes effect immediately, and is durable after `save_unconfirmed`.
  void set_unconfirmed(bool is_unconfirmed);
  void save_unconfirmed(Done done);

 private:
  using Start = std::function<void(const Done&)>;

  Ptr emptied() const;
  bool may_be_obsolete(const LogOptions& next) const;
  void enqueue(Start start, Done done);
  Task<Status> run_change(Start start);
  void save(const Ptr& copy, bool is_tiered, const Done& done);
  void switch_to(const Ptr& copy, bool is_tiered, const Done& done);
  void publish(Ptr copy, bool is_tiered) ONCELOG_EXCLUDES(mutex_);

  const LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  LogGate& gate_;
  const SegmentSet& segments_;
  const std::function<void()> on_change_;
  const std::shared_ptr<SyncState> sync_ = std::make_shared<SyncState>();

  BucketLimits limits_;
  bool is_saved_ = true;  // the file is known to be the same
  std::atomic<bool> is_switching_{false};
  std::atomic<bool> is_tiered_{false};
  std::atomic<bool> needs_restart_{false};
  std::atomic<bool> is_paused_{false};
  std::atomic<bool> is_unconfirmed_{false};
  mutable Mutex mutex_;
  Ptr copy_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
