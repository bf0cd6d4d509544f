// A network in memory: ordered connections with latency, loss and partitions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/sim/random.h"
#include "tools/broker/net/network.h"
#include "tools/torture/cluster/controller/controller_state.h"
#include "tools/torture/cluster/machines/sim_loop.h"

namespace oncelog::tools::broker::simulation {

/// Brokers are numbered from 1, and controllers from kFirstControllerNode.
inline constexpr NodeId kClientNode = 0;
inline constexpr NodeId kFirstControllerNode = 101;

Endpoint endpoint_of(NodeId node);

/// A request or response at the moment of its delivery.
struct Packet {
  NodeId from = kNoNode;
  NodeId to = kNoNode;
  std::int16_t api = 0;
  std::int16_t version = 0;
  bool is_response = false;
  bool is_abandoned = false;          ///< a request whose sender has closed the connection since
  std::vector<std::byte> frame = {};  ///< with its length; empty: the connection ends
};

/// A lost packet breaks its connection. The client notices at once or at its timeout.
enum class Fate : std::uint8_t { kDelivered, kLost };

struct NetworkConditions {
  std::uint32_t loss_per_mille = 0;
  std::uint32_t delay_per_mille = 0;
  std::int64_t delay_ms_max = 0;
};

/// The server's end of a connection. The network destroys it when the connection ends.
class ServerEnd {
 public:
  ServerEnd() = default;
  ServerEnd(const ServerEnd&) = delete;
  ServerEnd& operator=(const ServerEnd&) = delete;
  virtual ~ServerEnd() = default;
  /// Takes a request frame with its length.
  virtual void deliver(std::vector<std::byte> frame) = 0;
};

/// LIFETIME  outlives its links and servers. `loop.clear()` must precede its destruction.
class SimNetwork {
 public:
  /// Sends a response frame. An empty one closes the connection.
  using Respond = std::function<void(std::vector<std::byte> frame)>;
  using Accept = std::function<std::unique_ptr<ServerEnd>(Respond respond)>;
  /// May change the frame. Must not start or stop a node.
  using Interceptor = std::function<Fate(Packet& packet)>;

  /// Packets are delivered on `loop`.
  SimNetwork(SimLoop& loop, SimClock& clock, std::uint64_t seed)
      : loop_(loop), clock_(clock), random_(seed) {}

  /// The network as `node` sees it. Its timeouts run on `loop`.
  std::shared_ptr<Network> attach(NodeId node, Loop& loop);
  void listen(NodeId node, Accept accept) { servers_[node].accept = std::move(accept); }
  /// Ends the node's connections. Without `notify`, as after a power loss, no client is told.
  void stop_listening(NodeId node, bool notify);

  /// Packets in this direction wait until `heal`, as TCP would retransmit them.
  void block(NodeId from, NodeId to) { blocked_.emplace(from, to); }
  /// Blocks both directions between `node` and all others.
  void isolate(NodeId node) { isolated_.insert(node); }
  /// Ends all blocking and isolation.
  void heal();
  /// Packets for a paused node wait.
  void set_paused(NodeId node, bool paused);
  void set_conditions(const NetworkConditions& conditions) { conditions_ = conditions; }
  void intercept(Interceptor interceptor) { interceptors_.push_back(std::move(interceptor)); }

  /// The node that is receiving a packet, or kNoNode.
  NodeId receiver() const { return receiver_; }
  std::uint64_t delivered() const { return delivered_; }
  std::uint64_t lost() const { return lost_; }
  std::uint64_t delayed() const { return delayed_; }
  /// Covers the time, route and size of every delivered packet.
  std::uint64_t hash() const { return hash_; }

 private:
  class Attachment;
  class SimLink;
  struct Channel;
  using ChannelPtr = std::shared_ptr<Channel>;
  struct Server {
    Accept accept;
    std::map<std::uint64_t, std::pair<ChannelPtr, std::unique_ptr<ServerEnd>>> ends;
  };

  void send(const ChannelPtr& channel, Packet packet);
  void pump(const ChannelPtr& channel, bool responses);
  bool is_held(const Packet& packet) const;
  Fate decide(Packet& packet);
  void deliver_request(const ChannelPtr& channel, Packet packet);
  void respond(const ChannelPtr& channel, std::vector<std::byte> frame);
  void drop_server_end(const ChannelPtr& channel, bool notify);
  void release_held();

  SimLoop& loop_;
  SimClock& clock_;
  sim::Random random_;
  NetworkConditions conditions_;
  std::map<NodeId, Server> servers_;
  std::set<std::pair<NodeId, NodeId>> blocked_;
  std::set<NodeId> isolated_;
  std::set<NodeId> paused_;
  std::vector<std::pair<ChannelPtr, bool>> held_;  // directions whose first packet waits
  std::vector<Interceptor> interceptors_;
  NodeId receiver_ = kNoNode;
  std::uint64_t channels_opened_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t lost_ = 0;
  std::uint64_t delayed_ = 0;
  std::uint64_t hash_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
