// Each connection is two queues of packets, of which only the first can be delivered.
#include "tools/torture/cluster/machines/sim_network.h"

#include <charconv>
#include <deque>
#include <string_view>

#include "storage/base/assert.h"
#include "tools/broker/server/apis.h"
#include "tools/torture/cluster/machines/memory_connection.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::string_view kHostPrefix = "node-";

NodeId node_of(const Endpoint& endpoint) {
  NodeId node = kNoNode;
  const std::string_view host = endpoint.host;
  if (host.starts_with(kHostPrefix))
    std::from_chars(host.data() + kHostPrefix.size(), host.data() + host.size(), node);
  return node;
}

}  // namespace

Endpoint endpoint_of(NodeId node) {
  return {std::string(kHostPrefix) + std::to_string(node), 9092};
}

struct SimNetwork::Channel {
  struct Queued {
    std::int64_t due_ns = 0;
    Packet packet;
  };
  std::deque<Queued>& queue(bool of_responses) { return of_responses ? responses : requests; }

  std::uint64_t id = 0;
  NodeId client = kNoNode;
  NodeId server = kNoNode;
  SimLink* link = nullptr;  // null once the client has closed it
  bool is_accepted = false;
  bool is_closed = false;  // by the server or a loss
  bool is_silent = false;  // a loss has broken it, and the client gets no reset
  std::deque<Queued> requests;
  std::deque<Queued> responses;
  std::deque<std::pair<std::int16_t, std::int16_t>> unanswered;  // API and version
};

class SimNetwork::SimLink final : public Link {
 public:
  SimLink(SimNetwork& network, Loop& loop, NodeId from, NodeId to)
      : network_(network), loop_(loop), from_(from), to_(to) {}
  SimLink(const SimLink&) = delete;
  SimLink& operator=(const SimLink&) = delete;
  ~SimLink() override { disconnect(); }

  void exchange(Encoded request, std::int64_t timeout_ms, Done done) override {
    if (!channel_) {
      channel_ = std::make_shared<Channel>();
      channel_->id = ++network_.channels_opened_;
      channel_->client = from_;
      channel_->server = to_;
      channel_->link = this;
    }
    Packet packet{.from = from_, .to = to_, .frame = flatten_frame(request).value()};
    Wire header(std::span(packet.frame).subspan(kLengthBytes), {});
    header.int16(packet.api);
    header.int16(packet.version);
    pending_.push_back({std::move(done), loop_.after(timeout_ms, [this] { fail("timed out"); })});
    network_.send(channel_, std::move(packet));
  }
  bool has_connection() const override { return channel_ != nullptr; }

  void receive(std::vector<std::byte> frame) {
    if (frame.empty()) return fail("the connection was closed");
    ONCELOG_ASSERT(!pending_.empty());
    const Pending first = std::move(pending_.front());
    pending_.pop_front();
    loop_.cancel(first.timer);
    first.done(std::make_shared<std::vector<std::byte>>(std::move(frame)));
  }

 private:
  struct Pending {
    Done done;
    Loop::Timer timer = 0;
  };

  std::deque<Pending> disconnect() {
    for (const Pending& pending : pending_)
      loop_.cancel(pending.timer);
    if (const ChannelPtr channel = std::exchange(channel_, nullptr)) {
      channel->link = nullptr;
      network_.send(channel, {.from = from_, .to = to_});
    }
    return std::exchange(pending_, {});
  }

  void fail(const char* why) {
    const std::weak_ptr<const bool> alive = alive_;
    const Error error = make_error(ErrorCode::kIo, why).at(format_endpoint(endpoint_of(to_)));
    for (const Pending& pending : disconnect()) {
      if (!alive.expired()) pending.done(error);
    }
  }

  SimNetwork& network_;
  Loop& loop_;
  const NodeId from_;
  const NodeId to_;
  const std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
  ChannelPtr channel_;
  std::deque<Pending> pending_;
};

class SimNetwork::Attachment final : public Network {
 public:
  Attachment(SimNetwork& network, Loop& loop, NodeId node)
      : network_(network), loop_(loop), node_(node) {}
  std::unique_ptr<Link> link(Endpoint endpoint) override {
    return std::make_unique<SimLink>(network_, loop_, node_, node_of(endpoint));
  }

 private:
  SimNetwork& network_;
  Loop& loop_;
  const NodeId node_;
};

std::shared_ptr<Network> SimNetwork::attach(NodeId node, Loop& loop) {
  return std::make_shared<Attachment>(*this, loop, node);
}

void SimNetwork::stop_listening(NodeId node, bool notify) {
  Server& server = servers_[node];
  server.accept = nullptr;
  while (!server.ends.empty()) {
    const ChannelPtr channel = server.ends.begin()->second.first;
    drop_server_end(channel, notify);
  }
}

void SimNetwork::heal() {
  blocked_.clear();
  isolated_.clear();
  release_held();
}

void SimNetwork::set_paused(NodeId node, bool paused) {
  if (paused) {
    paused_.insert(node);
  } else if (paused_.erase(node) > 0) {
    release_held();
  }
}

/// Connections resume in any order, so that an old request can arrive after its retry.
void SimNetwork::release_held() {
  constexpr std::uint64_t kRetransmitNsMax = 20'000'000;
  for (const auto& held : std::exchange(held_, {})) {
    const auto delay_ns = static_cast<std::int64_t>(random_.below(kRetransmitNsMax));
    loop_.at_ns(clock_.monotonic_ns() + delay_ns, [this, held] { pump(held.first, held.second); });
  }
}

void SimNetwork::send(const ChannelPtr& channel, Packet packet) {
  auto due_ns = clock_.monotonic_ns() + 100'000 + static_cast<std::int64_t>(random_.below(900'000));
  if (random_.below(1000) < conditions_.delay_per_mille) {
    ++delayed_;
    const auto range_ns = static_cast<std::uint64_t>(conditions_.delay_ms_max) * 1'000'000;
    due_ns += static_cast<std::int64_t>(random_.below(range_ns));
  }
  const bool responses = packet.is_response;
  std::deque<Channel::Queued>& queue = channel->queue(responses);
  queue.push_back({due_ns, std::move(packet)});
  if (queue.size() == 1)
    loop_.at_ns(due_ns, [this, channel, responses] { pump(channel, responses); });
}

bool SimNetwork::is_held(const Packet& packet) const {
  if (paused_.contains(packet.to)) return true;
  return packet.from != packet.to &&
         (blocked_.contains({packet.from, packet.to}) || isolated_.contains(packet.from) ||
          isolated_.contains(packet.to));
}

/// Delivers the first packet of one direction. A direction that has packets is either in `held_` or
/// has one call of this scheduled.
void SimNetwork::pump(const ChannelPtr& channel, bool responses) {
  std::deque<Channel::Queued>& queue = channel->queue(responses);
  if (is_held(queue.front().packet)) {
    held_.emplace_back(channel, responses);
    return;
  }
  Packet packet = std::move(queue.front().packet);
  queue.pop_front();
  if (!queue.empty())
    loop_.at_ns(queue.front().due_ns, [this, channel, responses] { pump(channel, responses); });
  if (channel->is_silent || (responses && channel->link == nullptr)) return;
  packet.is_abandoned = channel->link == nullptr;
  receiver_ = packet.to;
  if (!responses && channel->is_closed) {
    if (!packet.is_abandoned) respond(channel, {});
  } else if (!packet.frame.empty() && decide(packet) == Fate::kLost) {
    ++lost_;
    channel->is_silent = random_.percent(50);
    for (Channel::Queued& later : channel->responses)
      later.packet.frame.clear();
    drop_server_end(channel, true);
  } else if (responses) {
    channel->link->receive(std::move(packet.frame));
  } else {
    deliver_request(channel, std::move(packet));
  }
  receiver_ = kNoNode;
}

Fate SimNetwork::decide(Packet& packet) {
  if (random_.below(1000) < conditions_.loss_per_mille) return Fate::kLost;
  for (const Interceptor& interceptor : interceptors_) {
    if (interceptor(packet) == Fate::kLost) return Fate::kLost;
  }
  ++delivered_;
  for (const std::int64_t part : {clock_.monotonic_ns(), std::int64_t{packet.from},
                                  std::int64_t{packet.to}, std::int64_t{std::ssize(packet.frame)}})
    hash_ = sim::Random(hash_ ^ static_cast<std::uint64_t>(part)).next();
  return Fate::kDelivered;
}

void SimNetwork::deliver_request(const ChannelPtr& channel, Packet packet) {
  Server& server = servers_[channel->server];
  // A client that has given up no longer completes the handshake.
  const bool is_refused = !channel->is_accepted && (!server.accept || packet.is_abandoned);
  if (packet.frame.empty() || is_refused) return drop_server_end(channel, !packet.is_abandoned);
  if (!std::exchange(channel->is_accepted, true)) {
    Respond send_back = [this, channel](std::vector<std::byte> frame) {
      if (channel->is_closed) return;
      channel->is_closed = frame.empty();
      // The end may be running, so it is destroyed later.
      if (channel->is_closed) loop_.post([this, channel] { drop_server_end(channel, false); });
      respond(channel, std::move(frame));
    };
    server.ends.emplace(channel->id, std::pair(channel, server.accept(std::move(send_back))));
  }
  channel->unanswered.emplace_back(packet.api, packet.version);
  server.ends.at(channel->id).second->deliver(std::move(packet.frame));
}

void SimNetwork::respond(const ChannelPtr& channel, std::vector<std::byte> frame) {
  Packet packet{.from = channel->server, .to = channel->client, .is_response = true};
  if (!frame.empty()) {
    ONCELOG_ASSERT(!channel->unanswered.empty());
    std::tie(packet.api, packet.version) = channel->unanswered.front();
    channel->unanswered.pop_front();
  }
  packet.frame = std::move(frame);
  send(channel, std::move(packet));
}

void SimNetwork::drop_server_end(const ChannelPtr& channel, bool notify) {
  channel->is_closed = true;
  if (notify) respond(channel, {});
  // Extracted first, because the end's destructor may use the network.
  const auto dropped = servers_[channel->server].ends.extract(channel->id);
}

}  // namespace oncelog::tools::broker::simulation
