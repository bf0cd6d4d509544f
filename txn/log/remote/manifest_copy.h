// An open log's copy of its manifest, which holds the log start offset that readers see. The
// rest of the engine knows only the LocalStart, so it cannot report one as the other. Recovery
// therefore sees an ordinary log, and deleting records needs no bucket.
//
// INVARIANTS
//   The copy agrees with the log, and ends at or below its end whenever appends are accepted.
//   Only segments below the end of the durable copy are deleted locally. So a reader that takes the
//   copy after the local start finds every offset in one of the tiers, and an absent, outdated or
//   foreign manifest cannot cause a deletion.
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
#include "txn/log/remote/bucket_limits.h"
#include "txn/log/remote/sync_state.h"
#include "txn/log/remote/tier_mode.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/retention_rules.h"

namespace oncelog {

class ManifestCopy {
 public:
  using Ptr = std::shared_ptr<const RemoteManifest>;
  using Change = std::function<Status(RemoteManifest&)>;

  /// `on_change` is called after each change.
  ManifestCopy(const LogContext& log, std::function<void()> on_change);

  // ---- any thread
  TierMode mode() const { return mode_.load(std::memory_order_acquire); }
  bool is_tiered() const { return has_tiers(mode()); }
  /// Null unless the log is tiered.
  Ptr get() const { return is_tiered() ? stored() : nullptr; }
  /// As `get`, and after disabling also the empty copy that waits for the objects' deletion.
  Ptr stored() const ONCELOG_EXCLUDES(mutex_);
  bool is_switching() const { return mode() == TierMode::kSwitching; }
  /// Errors: kBusy.
  Status check_not_switching() const;
  /// Whether local retention waits, because a leader may delete the objects; see switch_record.h.
  bool is_held() const;
  bool needs_restart() const { return needs_restart_; }
  /// See `Log::pause_uploads`.
  bool is_paused() const { return is_paused_; }
  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  BucketStanding standing() const { return standing_; }
  bool is_unconfirmed() const { return needs_confirmation(standing_); }
  /// See `RemoteState::awaits_bucket`.
  bool awaits_bucket() const;
  const std::shared_ptr<SyncState>& sync() const { return sync_; }

  // ---- retention
  BucketLimits& limits() { return limits_; }
  const BucketLimits& limits() const { return limits_; }
  /// Whether appends and deletions wait for the bucket. A replica must be able to follow meanwhile.
  bool refuses_changes() const;
  /// For the local segments, and for both tiers together.
  RetentionSettings local_limits() const;
  RetentionSettings total_limits() const;
  /// Nothing expires meanwhile, because any start may be from a snapshot of the disk.
  bool awaits_limits() const;
  /// Local retention stops here; kUnlimited if the log is not tiered.
  Offset deletable_end() const;

  // ---- replicas
  /// Takes the first manifest that is read after the open. A cleanly elected leader is behind its
  /// end or its epoch only if the cluster has returned from snapshots. A replica that turns out to
  /// have other records takes an empty one, because only an operator may replace them.
  void require_position_of(const RemoteManifest& manifest);
  /// -1 after a resignation.
  void set_assigned_epoch(LeaderEpoch epoch) { assigned_epoch_ = epoch; }

  /// Gives `next`, which is about to replace the copy, its hold. `next` is all or a part of
  /// `manifest`, which was read from the bucket.
  void pass_on_hold(const RemoteManifest& manifest, RemoteManifest& next) const;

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
  /// The parts of `plan` before and after the storing of the settings.
  void begin_switch(const SwitchPlan& plan, const LogOptions& next, Done done);
  void finish_switch(const SwitchPlan& plan, const LogOptions& next, Done done);
  /// The log's options are the stored ones, which ends kSwitching.
  void settle();
  /// Gives a log that has no copy an empty one, in memory only, so that it looks for objects.
  void begin_deleting(Done done);
  /// Removes the file, unless the log is tiered.
  void remove(Done done);
  /// Takes effect immediately, and is durable after `save_standing`.
  void set_standing(BucketStanding standing);
  void save_standing(Done done);

 private:
  using Start = std::function<void(const Done&)>;

  bool is_replica() const;
  void save_edit(ManifestEdit edit, const LogOptions& next, Done done);
  void enqueue(Start start, Done done);
  Task<Status> run_change(Start start);
  void save(const Ptr& copy, bool is_tiered, const Done& done);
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
  std::atomic<TierMode> mode_{TierMode::kOff};
  std::atomic<BucketStanding> standing_{BucketStanding::kConfirmed};
  std::atomic<bool> needs_restart_{false};
  std::atomic<bool> is_paused_{false};
  std::atomic<Offset> required_end_{0};
  std::atomic<LeaderEpoch> required_epoch_{kNoLeaderEpoch};
  std::atomic<LeaderEpoch> assigned_epoch_{kNoLeaderEpoch};
  mutable Mutex mutex_;
  Ptr copy_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
