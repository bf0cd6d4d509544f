// What classic groups and KIP-848 groups have in common.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "oncelog/group_metadata.h"

#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

struct GroupSummary {
  GroupType type = GroupType::kClassic;
  std::string_view state;  ///< as Kafka's tools print it
  std::string protocol_type;
  std::int32_t generation = 0;  ///< or the group epoch
  std::size_t members = 0;
  std::int64_t state_ms = -1;       ///< of a group without members: since when
  bool has_settled_topics = false;  ///< offsets of other topics than the subscribed ones may expire
};

/// Both kinds serve the requests of classic members. THREADS  the loop's.
class CoordinatedGroup {
 public:
  CoordinatedGroup() = default;
  CoordinatedGroup(const CoordinatedGroup&) = delete;
  CoordinatedGroup& operator=(const CoordinatedGroup&) = delete;
  virtual ~CoordinatedGroup() = default;

  virtual void join(const RequestContext& context, const JoinGroupRequest& request,
                    const Reply<JoinGroupResponse>& reply) = 0;
  virtual void sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply) = 0;
  virtual KafkaError heartbeat(const HeartbeatRequest& request) = 0;
  virtual KafkaError leave(const LeaveGroupRequest::Member& who) = 0;
  /// Fails the waiting requests with NOT_COORDINATOR. Destroy the group afterwards.
  virtual void resign() = 0;

  virtual GroupSummary summary() const = 0;
  /// It has no members, and none is about to join.
  virtual bool is_unused() const = 0;
  /// The topics that any member subscribes to. Nothing if that is unknown, because the members are
  /// not consumers, a subscription is malformed or a pattern is not resolved yet.
  virtual std::optional<std::set<std::string>> subscribed_topics() const = 0;
};

}  // namespace oncelog::tools::broker
