// One consumer group of the classic protocol: who is in it, and how its members agree on who reads
// what.
//
//   kEmpty -- the first joins --> kPreparing <-- somebody joins, leaves or is silent --+
//      ^                          |   |                                                |
//      +-- nobody is left, stored +   + all have joined, or time is over > kCompleting +
//                                                                              |       |
//                             the leader's assignment came and is stored > kStable ----+
//
// INVARIANTS
//   G1  The generation rises whenever members are told to share the work anew.
//   G2  No member learns its assignment before a restart would know it, too.
//   G3  A member whose join or sync waits is not silent: its session goes on with the answer.
// THREADS  the loop's. Answers are posted: they never come inside a call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/group_metadata.h"
#include "oncelog/result.h"

#include "tools/broker/groups/coordinated_group.h"
#include "tools/broker/net/activity_log.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/options/group_options.h"
#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

/// What groups need of the world around them. Outlives them.
struct GroupWorld {
  Loop& loop;
  GroupOptions options;
  /// Keeps a group durably, one after another; answers on the loop, not inside the call.
  std::function<void(const GroupMetadata&, std::function<void(Status)>)> store;
  /// The source of member ids. Unset: the operating system.
  std::optional<std::mt19937_64> random = {};
  ActivityLog activity{loop};
};

enum class GroupState : std::uint8_t { kEmpty, kPreparing, kCompleting, kStable };
/// As Kafka's tools print it.
std::string_view to_string(GroupState state) noexcept;

class Group final : public CoordinatedGroup, public std::enable_shared_from_this<Group> {
 public:
  Group(GroupWorld& world, std::string name);
  /// After a restart: the members go on where they were, and their sessions begin anew.
  Group(GroupWorld& world, const GroupMetadata& stored);
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;
  ~Group() override;

  /// Answers when the members of the next generation are known, at once to who has missed nothing.
  void join(const RequestContext& context, const JoinGroupRequest& request,
            const Reply<JoinGroupResponse>& reply) override;
  /// Answers when the leader has said who reads what, and that is stored.
  void sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply) override;
  KafkaError heartbeat(const HeartbeatRequest& request) override;
  KafkaError leave(const LeaveGroupRequest::Member& who) override;
  /// Whether these offsets may be committed; counts as a heartbeat.
  KafkaError check_commit(const Committer& who);
  /// The same in a transaction, for which producers of the older protocol do not say who they are.
  KafkaError check_transactional_commit(const Committer& who) const;
  void resign() override { fail_waiting(KafkaError::kNotCoordinator); }
  /// Responds to the waiting joins and syncs.
  void fail_waiting(KafkaError error);
  /// Asks all members to join again.
  void rebalance();

  const std::string& name() const { return name_; }
  GroupState state() const { return state_; }
  /// Nobody is in it, nor about to come.
  bool is_unused() const override { return state_ == GroupState::kEmpty && promised_.empty(); }
  GroupMetadata metadata() const;
  bool is_consumer_group() const { return protocol_type_ == "consumer"; }
  std::optional<std::set<std::string>> subscribed_topics() const override;
  GroupSummary summary() const override;
  /// By member id.
  std::map<std::string, std::vector<GroupProtocol>> protocols() const;
  DescribeGroupsResponse::Group description() const;

 private:
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::string client_id;
    std::string client_host;
    std::int32_t session_timeout_ms = 0;
    std::int32_t rebalance_timeout_ms = 0;
    std::vector<GroupProtocol> protocols;
    std::string assignment;
    bool knows_its_id = false;
    Reply<JoinGroupResponse> joining = nullptr;  ///< waits for the next generation
    std::uint64_t join = 0;                      ///< which of its joins that is
    Reply<SyncGroupResponse> syncing = nullptr;  ///< waits for the assignment
    Loop::Timer session = 0;
  };

  // group_join.cc: into the next generation
  bool supports(const JoinGroupRequest& request) const;
  void promise_id(const RequestContext& context, const JoinGroupRequest& request,
                  const Reply<JoinGroupResponse>& reply);
  void admit(const std::string& id, const RequestContext& context, const JoinGroupRequest& request,
             const Reply<JoinGroupResponse>& reply);
  void rejoin(Member& member, const RequestContext& context, const JoinGroupRequest& request,
              const Reply<JoinGroupResponse>& reply);
  void replace_static(const std::string& old_id, const RequestContext& context,
                      const JoinGroupRequest& request, const Reply<JoinGroupResponse>& reply);
  void wait_for_join(Member& member, const RequestContext& context, const JoinGroupRequest& request,
                     const Reply<JoinGroupResponse>& reply);
  void caller_gone(const std::string& id, std::uint64_t join);
  void gather(std::int64_t left_ms);
  void complete_if_all_joined();
  void complete_join();
  void elect_leader();
  std::string choose_protocol() const;
  JoinGroupResponse generation_for(const Member& member) const;

  // group.cc: what a generation does
  KafkaError check_member(const std::string& id, const std::optional<std::string>& instance,
                          std::int32_t generation) const;
  KafkaError check_identity(const std::string& id,
                            const std::optional<std::string>& instance) const;
  Member* find_instance(const std::string& instance);
  void assign(const SyncGroupRequest& request);
  void assigned(std::int32_t generation, const Status& stored);
  void drop_unsynced();
  void become_empty();
  void forget(const std::string& id);
  void remove(const std::string& id);
  void silent(const std::string& id);
  void answer_join(Member& member, JoinGroupResponse response);
  void answer_sync(Member& member, KafkaError error);
  void answer_syncs(KafkaError error);
  void keep_alive(Member& member);
  void stop_timer(Loop::Timer& timer);
  void start_phase(std::int64_t ms, std::function<void()> over);
  std::int32_t rebalance_timeout_ms() const;

  GroupWorld& world_;
  const std::string name_;
  GroupState state_ = GroupState::kEmpty;
  std::int64_t state_ms_ = -1;  // since when it is empty or stable
  std::string protocol_type_;
  std::int32_t generation_ = 0;
  std::string protocol_;  // of the generation
  std::string leader_;
  std::map<std::string, Member> members_;
  std::map<std::string, Loop::Timer>
      promised_;                    // ids of clients that have not joined with them yet
  std::set<std::string> unsynced_;  // members that have not asked for the assignment
  bool assigning_ = false;          // the leader's word came and is being stored
  bool gathering_ = false;          // the first members wait for others
  bool newcomer_ = false;           // somebody came since the wait began
  Loop::Timer phase_ = 0;           // ends the wait for joins, or for syncs
  std::uint64_t joins_ = 0;
};

/// Not used by anybody else: Kafka's form, the client's own name and 128 random bits.
std::string make_member_id(GroupWorld& world, std::string_view client);

}  // namespace oncelog::tools::broker
