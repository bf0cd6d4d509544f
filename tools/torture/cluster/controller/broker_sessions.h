// The controller model's side of a broker's lifecycle: registration, fencing and shutdown.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "tools/broker/net/loop.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/messages/controller.h"
#include "tools/torture/cluster/controller/controller_model.h"

namespace oncelog::tools::broker::simulation {

class BrokerSessions {
 public:
  /// Both outlive this.
  BrokerSessions(ControllerModel& model, Loop& loop) : model_(model), loop_(loop) {}

  BrokerRegistrationResponse register_broker(const BrokerRegistrationRequest& request);
  BrokerHeartbeatResponse heartbeat(const BrokerHeartbeatRequest& request);
  /// Forgets all sessions, as a controller does that resigns.
  void resign() { sessions_.clear(); }
  /// Gives each unfenced broker a new session, as a controller does that becomes active.
  void take_over();

 private:
  struct Contact {
    explicit Contact(Loop& loop) : expiry(loop) {}
    ScopedTimer expiry;  ///< pending while the session is valid
    Offset metadata_offset = kNoOffset;
    std::optional<Offset> shutdown_offset;  ///< of the records that moved its leaderships
  };

  Contact& touch(NodeId node);
  bool supports_features(const BrokerRegistrationRequest& request) const;
  void fail_directories(NodeId node, const std::vector<TopicId>& failed);
  bool continue_shutdown(NodeId node, Contact& contact);
  void fence(NodeId node);
  void unfence(NodeId node);
  void leave_isrs(NodeId node, bool crashed);

  ControllerModel& model_;
  Loop& loop_;
  std::map<NodeId, Contact> sessions_;
};

}  // namespace oncelog::tools::broker::simulation
