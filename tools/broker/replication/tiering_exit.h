// A replica's part in turning tiered storage off. Its log stays tiered until every replica has all
// remaining records on its disk.
//
// A log that stops being tiered starts at its own local start, and followers adopt their leader's
// log start. Local starts differ, so the highest would spread with each election. A cluster
// therefore keeps its logs tiered until turning it off moves no offset. Any broker's metadata can
// be outdated, so each deletion is a conditional write of the manifest.
// txn/log/remote/switch_record.h defines the *switch record* and the *hold*. Below, an *outdated*
// leader has missed that tiering is on again, or that it was replaced.
//
// 1. Hold. Each replica stops its uploads and local retention. A follower then reports its local
//    start in tagged field 10001 of Fetch.
//      Outdated: its record only pauses local retention, and a current leader overwrites it.
//      After a kill: the stored settings restore the hold.
// 2. Start. Once all have reported, the leader writes the record with their lowest local start, and
//    then raises its own start.
//      Outdated: it is fenced, or its successor finds that start when it claims the manifest.
//      After a kill: any leader takes the start from the manifest.
// 3. Copy. While all are in the ISR with that start, the leader picks one whose disk lacks records,
//    itself first. That replica is copied as a damaged one is, from both tiers. The leader first
//    scrubs its segments for a follower, or verifies the objects that a successor could need to
//    serve it.
//      Outdated: a follower that is tiered again ignores the order.
//      After a kill: the next leader finds the step from the reports.
// 4. Off. When every disk has all remaining records, the replicas turn tiering off.
//      Outdated: no offset moves, and no object is deleted.
//      After a kill: the emptied copy keeps the hold and the pending deletion.
// 5. Consent. The leader makes sure that the record is of its own epoch, and sends its serial
//    number in tagged field 10002. Each follower returns it with its next report.
//      Outdated: a follower that is tiered again reports that, or is cut off and returns nothing.
//      After a kill: the next leader writes a new record, and asks again.
// 6. Empty. Once all have returned it and need no bucket, the leader replaces that very record by
//    an empty manifest, and deletes the objects. It keeps them if they may be the last copy of some
//    records; see `may_lack_uploads` in txn/tiering/remote_sync.cc.
//      Outdated: either the record stands, and holds every replica, or the write fails.
//      After a kill: any replica deletes the unlisted objects.
//
// In step 5, a follower learns of the record from its leader, because a replica that was added
// meanwhile has no tiered log that could read the bucket. That is as safe: an untiered replica
// knows no objects, so it must read the manifest before it deletes a segment, and then finds this
// record or a later one. If such a replica leads, it reads the manifest and takes steps 5 and 6. If
// it was elected uncleanly, it does not continue the bucket's records. The other replicas then set
// theirs aside, and it keeps the objects.
//
// Steps 1 and 4 need no bucket, so a partition whose disks have all records can outlive its bucket.
// A leader that gives the bucket up (remote_takeover.h) goes to step 4 at once only if that moves
// no offset. Otherwise it stays tiered, and takes step 2 without the manifest if its syncs still
// fail. Its records may contradict the manifest, and rule A then keeps them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/log.h"

#include "tools/broker/protocol/errors.h"
#include "tools/broker/replication/replica_condition.h"
#include "tools/broker/replication/rules/tiering_exit_rules.h"

namespace oncelog::tools::broker {

class CopySourceCheck;
struct ReplicationContext;

/// THREADS  under the lock in context.h.
class TieringExit {
 public:
  /// A leader's orders are errors of Fetch. Only a follower that reports a local start gets them.
  static constexpr KafkaError kCopyOrder = KafkaError::kIneligibleReplica;
  static constexpr KafkaError kDisableOrder = KafkaError::kInvalidConfig;

  TieringExit(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
              std::shared_ptr<ReplicaCondition> condition);

  /// Call after the partition or the log's options have changed.
  void apply(const PartitionState& partition);
  /// The topic has turned tiered storage off, but the log has not.
  bool is_pending() const { return is_wanted_ && is_tiered_; }
  bool may_disable() const { return is_allowed_; }
  /// For `FollowerPosition::local_start`.
  Offset local_start() const;

  /// Takes the leader's next step. Returns whether a follower has an order or a serial number to
  /// fetch.
  bool lead(const LeaderState& leader);
  /// Forgets the followers' consent, which holds for one leader epoch.
  void stop_leading();
  /// For a follower whose fetch has `returned`; 0 if it needs none.
  std::int64_t serial_to_send(std::int64_t returned) const {
    return returned >= 0 && returned < switch_serial_ ? switch_serial_ : 0;
  }
  /// kNone if there is no order.
  KafkaError order_for(const LeaderState& leader, std::int32_t node) const;
  /// Returns false unless `error` is an order that still applies.
  bool obey(KafkaError error);
  /// The leader has given its bucket up. The log stays tiered if its start would otherwise rise.
  void lead_without_bucket();

 private:
  FollowerPosition own_position(const LeaderState& leader) const;
  TieringExitStep next_step(const LeaderState& leader) const;
  bool can_be_copied(const LeaderState& leader);
  bool is_copy_stalled(const LeaderState& leader);
  void report_wait(const LeaderState& leader);

  const std::shared_ptr<ReplicationContext> context_;
  const std::shared_ptr<Log> log_;
  const std::shared_ptr<ReplicaCondition> condition_;
  bool is_wanted_ = false;   // by the topic
  bool is_tiered_ = false;   // as of `apply`
  bool is_allowed_ = false;  // to turn tiering off, because no replica needs the bucket
  // These are for a leader.
  std::int64_t switch_serial_ = 0;
  TieringConsent consent_;
  bool is_sync_due_ = false;
  bool has_left_bucket_ = false;
  std::shared_ptr<CopySourceCheck> bucket_check_;  // while the leader itself is to be copied
  std::pair<Offset, Offset> checked_range_;        // of `bucket_check_`
  std::shared_ptr<CopySourceCheck> disk_check_;    // once a follower is to be copied
  Offset copied_end_ = kNoOffset;                  // see `end_behind_disk`
  std::int64_t copied_ms_ = 0;                     // when that last changed
  std::string reported_wait_;
};

}  // namespace oncelog::tools::broker
