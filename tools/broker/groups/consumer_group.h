// One KIP-848 group: its rules, connected to timers and storage.
//
// * A partition gets its next owner only after the previous one has released it, left or timed out.
// * Each change is stored before its response, so members continue after a restart or failover, and
//   a replaced coordinator cannot give out partitions.
// * An offset commit with an earlier member epoch is valid for the partitions that the member has
//   held since. A transaction with the offset of a moved partition must abort.
// * A static member that closes keeps its partitions for a successor until its session expires.
//   After a crash, the successor gets UNRELEASED_INSTANCE_ID until then.
// * A pattern matches only the topics that the client may describe.
// * If an assignment exceeds message.max.bytes, the members keep the current one. Another change of
//   that size fails with UNKNOWN_SERVER_ERROR.
// * The first KIP-848 member converts a classic group. It is converted back when the last such
//   member leaves, unless it would need over 700 kB as a classic group.
#pragma once

#include <functional>
#include <memory>

#include "tools/broker/groups/change_queue.h"
#include "tools/broker/groups/coordinated_group.h"
#include "tools/broker/groups/group.h"
#include "tools/broker/groups/member_deadlines.h"
#include "tools/broker/groups/rules/classic_members.h"
#include "tools/broker/groups/rules/consumer_queries.h"

namespace oncelog::tools::broker {

/// What KIP-848 groups need in addition to a GroupWorld. Outlives them.
struct ConsumerWorld {
  GroupWorld& common;
  std::function<const ClusterMetadata&()> image;
  /// Calls `done` later, on the loop.
  std::function<void(const ConsumerGroupRecords&, std::function<void(Status)> done)> store;
  /// Replaces the group by this classic one.
  std::function<void(const GroupMetadata&)> downgrade;
  TopicHashes hashes = {};

  RuleInput input_for(const std::string& group);
};

/// Responses are posted: they never come inside a call.
///
/// THREADS  the loop's. LIFETIME  owned by a shared_ptr. Any request can end in
/// `ConsumerWorld::downgrade`.
class ConsumerGroup final : public CoordinatedGroup,
                            public std::enable_shared_from_this<ConsumerGroup> {
 public:
  /// The members' sessions and rebalance timeouts start again.
  ConsumerGroup(ConsumerWorld& world, std::string name, ConsumerState state, bool is_stored);

  void consumer_heartbeat(ConsumerHeartbeat beat, const Reply<ConsumerHeartbeatResponse>& reply);

  void join(const RequestContext& context, const JoinGroupRequest& request,
            const Reply<JoinGroupResponse>& reply) override;
  void sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply) override;
  KafkaError heartbeat(const HeartbeatRequest& request) override;
  KafkaError leave(const LeaveGroupRequest::Member& who) override;
  void resign() override;

  GroupSummary summary() const override;
  bool is_unused() const override { return state_.members().empty() && changes_.is_empty(); }
  std::optional<std::set<std::string>> subscribed_topics() const override;
  /// Includes the changes that are being stored.
  const ConsumerState& state() const { return state_; }

 private:
  template <class Response, class Apply>
  void submit(const std::string& id, const Reply<Response>& reply, Apply apply);
  RuleInput rule_input() const;
  void store(ConsumerGroupRecords change, std::function<void(Status)> done);
  std::int32_t session_timeout_of(const ConsumerMember& member) const;
  void keep_alive(const std::string& id);
  void watch(const std::string& id);
  void expire(MemberDeadlines& deadlines, const std::string& id, const char* reason);
  bool is_all_classic() const { return state_.classic_members() == std::ssize(state_.members()); }
  void downgrade_if_classic();

  ConsumerWorld& world_;
  Loop& loop_;
  const std::string name_;
  ConsumerState state_;
  MemberDeadlines sessions_;
  MemberDeadlines rebalances_;  // for a revocation, or for a classic member's next join or sync
  ScopedTimer target_pause_{loop_};          // pending after a target was too large to store
  std::optional<std::int32_t> mixed_epoch_;  // the last in which a member was not classic
  ChangeQueue changes_;
};

}  // namespace oncelog::tools::broker
