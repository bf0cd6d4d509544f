// Runs a follower's rules for one leader epoch: applies the leader's responses to the log.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/bucket_history.h"
#include "oncelog/log.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/net/network.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/replication/replica_condition.h"
#include "tools/broker/replication/rules/follower_rules.h"
#include "tools/broker/replication/rules/partition_state.h"

namespace oncelog::tools::broker {

class Fetcher;
class TieringExit;
struct ReplicationContext;

/// The fields of a partition in a follower's fetch.
struct FetchPosition {
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset offset = kNoOffset;  ///< the durable end: the leader takes it as an acknowledgement
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  Offset log_start = kNoOffset;
  std::int32_t bytes_max = 0;
  Offset local_start = kNoOffset;
  std::int64_t switch_serial = -1;
  friend bool operator==(const FetchPosition&, const FetchPosition&) = default;
};

/// It has at most one append, truncation, restart or resignation in flight, and no position
/// meanwhile.
///
/// THREADS  under the lock in context.h.
class FollowerRole : public std::enable_shared_from_this<FollowerRole> {
 public:
  FollowerRole(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
               std::shared_ptr<ReplicaCondition> condition,
               std::shared_ptr<TieringExit> tiering_exit, TopicId topic_id,
               const PartitionState& partition);

  /// Makes the log resign, and then fetches from `leader`, unless that is -1.
  void start(std::int32_t leader);
  /// Call after the partition or the log's options have changed.
  void reconfigure(const PartitionState& partition);
  /// Fetches nothing more in this role.
  void stop_fetching();
  /// Ends the role. Returns false if the log is idle, and otherwise calls `idle` when it is.
  bool retire(std::function<void()> idle);

  const TopicId& topic_id() const { return topic_id_; }
  const TopicPartition& name() const { return log_->name(); }
  /// Offsets that the log lacks below the leader's last known high watermark.
  Offset lag() const;
  bool knows_lag() const { return leader_.high_watermark != kNoOffset; }
  /// Whether the log has all that earlier leaders committed, and this one as of its last response.
  bool is_caught_up() const;
  bool is_failing() const { return failures_ > 0; }
  bool waits_for_bucket() const { return waits_for_bucket_; }
  /// Takes its leader's or its own `RemoteState::switch_serial`. Later fetches report the highest.
  void report_switch_serial(std::int64_t serial);
  /// Nothing while the partition must be left out of fetches.
  std::optional<FetchPosition> position() const;
  /// For the leader's survey, and so empty once it has served this role.
  std::vector<FetchPartitionsRequest::EpochEnd> earlier_epochs() const;
  /// Whether a response to `sent` still applies to the log.
  bool is_at(const FetchPosition& sent) const;

  /// Call periodically, because an idle partition gets no responses.
  void tick();

  // Each of these REQUIRES `is_at` for the position that was sent.

  /// Returns whether an append has started. `frame` owns the records.
  bool on_response(const FetchPartitionsResponse::Partition& response, const ResponseFrame& frame);
  /// After OFFSET_OUT_OF_RANGE.
  void on_leader_range(LogRange leader);
  /// Pauses the partition. The reason is logged if the failures continue.
  void back_off(const std::string& reason);

 private:
  enum class Phase : std::uint8_t { kReady, kBusy, kPausing };
  using Step = std::function<void(FollowerRole&)>;

  void settle();
  void repair(LogRepair repair, const std::string& cause, Step next);
  void keep_and_repair(LogRepair repair, const std::string& cause, Step next);
  void on_error(KafkaError error);
  void restart_from_remote(const std::string& cause);
  BucketHistory history() const;
  Offset first_forked();
  void confirm_fork();
  void refetch_forked_records(Offset first);
  void read_age();
  bool accepts(const AppendPlan& plan);
  void append(std::span<std::byte> batches, const ResponseFrame& frame);
  void resume_unless_throttled();
  bool end_operation(const Status& status);
  void become(Phase phase);
  void adopt_leader_offsets();
  void on_records_deleted(const Result<Offset>& start);

  const std::shared_ptr<ReplicationContext> context_;
  const std::shared_ptr<Log> log_;
  const std::shared_ptr<ReplicaCondition> condition_;
  const std::shared_ptr<TieringExit> tiering_exit_;
  const TopicId topic_id_;
  const LeaderEpoch epoch_;
  Loop* loop_;                  // runs its callbacks and timers: the fetcher's, if it ever had one
  Fetcher* fetcher_ = nullptr;  // null without a leader, and once retired
  const bool had_changed_bucket_;             // BucketHistory::kChanged, when the role began
  std::optional<Offset> leader_forked_from_;  // as of its last good response
  Phase phase_ = Phase::kBusy;
  bool is_retired_ = false;
  bool is_deleting_ = false;
  bool has_leaders_history_ = false;  // it has fetched again, or shares the leader's fork
  bool waits_for_bucket_ = false;
  std::function<void()> idle_;
  std::int64_t segment_bytes_ = 0;
  AdoptedOffsets leader_;  // as of its last good response
  Offset requested_watermark_ = kNoOffset;
  std::int64_t switch_serial_ = 0;
  int failures_ = 0;
  bool may_have_gaps_ = true;
  std::uint64_t ready_round_ = 0;  // of the fetcher, when the phase last changed
};

}  // namespace oncelog::tools::broker
