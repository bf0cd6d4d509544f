// Batches the requests of one API to other brokers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/net/network.h"
#include "tools/broker/requests/peer.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

struct ChannelContext {
  Loop& loop;
  Network& network;
  /// The endpoint of a broker that is not fenced.
  std::function<std::optional<Endpoint>(std::int32_t node)> locate;
  std::int64_t timeout_ms = 0;
};

/// Kafka executes one request per connection at a time, and these requests wait for replication. So
/// each broker gets a few connections with one request each, and items queue while all are busy.
/// Each item is sent once. `Item` provides:
///
///   using Response = ...;
///   static constexpr ApiRange kApi;
///   static Request request_of(const std::vector<Item>&);
///   static void complete(const std::vector<Item>&, const Response&);
///   static bool is_unauthorized(const Response&);   // this broker lacks ClusterAction
///   static constexpr std::string_view kRefused;     // the API and the effect, for the log
///   void fail(const Error&) const;
///   Key key() const;                 // identifies the item's part of the response
///   bool joins(const Item&) const;   // whether items with one key may share a request
///
/// THREADS  the loop's. Items never complete inside `send`.
template <class Item>
class BrokerChannel {
 public:
  explicit BrokerChannel(ChannelContext context) : context_(std::move(context)) {}

  void send(std::int32_t node, Item item) {
    destinations_[node].queue.push_back(std::move(item));
    flush_soon(node);
  }

  /// Fails the items for brokers that are fenced or have a new endpoint, whose responses could
  /// otherwise take until the timeout.
  void brokers_changed() {
    std::vector<std::int32_t> outdated;
    for (const auto& [node, destination] : destinations_) {
      if (destination.endpoint && destination.endpoint != context_.locate(node))
        outdated.push_back(node);
    }
    for (const std::int32_t node : outdated)
      abandon(node);
  }

  /// Fails all items, including later ones.
  void stop() {
    is_stopped_ = true;
    while (!destinations_.empty())
      abandon(destinations_.begin()->first);
  }

 private:
  static constexpr std::size_t kLanes = 4;
  static constexpr std::size_t kBatchItemsMax = 2000;
  static constexpr std::int64_t kRefusalLogIntervalMs = 10'000;

  struct Lane {
    std::unique_ptr<Peer> peer;
    std::vector<Item> sent;
  };
  struct Destination {
    std::optional<Endpoint> endpoint;
    std::vector<Item> queue;
    std::array<Lane, kLanes> lanes;
    bool is_flush_posted = false;
    std::optional<std::int64_t> refusal_logged_ms;
  };

  void flush_soon(std::int32_t node) {
    if (std::exchange(destinations_[node].is_flush_posted, true)) return;
    context_.loop.post(guard(lifetime_, [this, node] { flush(node); }));
  }

  void flush(std::int32_t node) {
    const auto found = destinations_.find(node);
    if (found == destinations_.end()) return;
    Destination& destination = found->second;
    destination.is_flush_posted = false;
    if (!destination.endpoint && !is_stopped_) destination.endpoint = context_.locate(node);
    if (!destination.endpoint) return abandon(node);
    const Endpoint& endpoint = *destination.endpoint;
    for (Lane& lane : destination.lanes) {
      if (destination.queue.empty()) return;
      if (!lane.sent.empty()) continue;
      if (!lane.peer) lane.peer = std::make_unique<Peer>(context_.loop, context_.network, endpoint);
      lane.sent = take_batch(destination.queue);
      transmit(node, lane);
    }
  }

  static std::vector<Item> take_batch(std::vector<Item>& queue) {
    std::vector<Item> batch;
    std::vector<Item> rest;
    std::map<decltype(queue.front().key()), std::size_t> first_with_key;
    for (Item& item : queue) {
      bool fits = batch.size() < kBatchItemsMax;
      if (fits) {
        const auto [first, is_new] = first_with_key.emplace(item.key(), batch.size());
        fits = is_new || item.joins(batch[first->second]);
      }
      (fits ? batch : rest).push_back(std::move(item));
    }
    queue = std::move(rest);
    return batch;
  }

  void transmit(std::int32_t node, Lane& lane) {
    using Response = typename Item::Response;
    const auto done = [this, node, &lane](const Result<Received<Response>>& response) {
      const std::vector<Item> items = std::exchange(lane.sent, {});
      flush_soon(node);
      if (response.ok() && Item::is_unauthorized(response->body)) report_refusal(node);
      if (response.ok()) return Item::complete(items, response->body);
      fail(items, text("request to broker {} failed: {}", node, response.error().message));
    };
    lane.peer->template call<Response>(Item::kApi, Item::request_of(lane.sent), context_.timeout_ms,
                                       done);
  }

  void report_refusal(std::int32_t node) {
    const std::int64_t now_ms = context_.loop.now_ms();
    std::optional<std::int64_t>& last_ms = destinations_[node].refusal_logged_ms;
    if (last_ms && now_ms >= *last_ms && now_ms - *last_ms < kRefusalLogIntervalMs) return;
    last_ms = now_ms;
    log_event(Level::kError, "cluster_action_denied", text("broker-{}", node),
              text("broker {} refused {}; grant this broker's principal ClusterAction on the "
                   "cluster, or add it to super.users",
                   node, Item::kRefused));
  }

  void abandon(std::int32_t node) {
    const auto entry = destinations_.extract(node);
    if (entry.empty()) return;
    const std::string reason = text("broker {} is not available", node);
    for (const Lane& lane : entry.mapped().lanes)
      fail(lane.sent, reason);
    fail(entry.mapped().queue, reason);
  }

  static void fail(const std::vector<Item>& items, const std::string& reason) {
    for (const Item& item : items)
      item.fail(make_error(ErrorCode::kCoordinatorNotAvailable, reason));
  }

  const ChannelContext context_;
  std::map<std::int32_t, Destination> destinations_;
  bool is_stopped_ = false;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
