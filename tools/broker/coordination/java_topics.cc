// Asks every live broker for a coordinator until the metadata shows the topic.
#include "tools/broker/coordination/java_topics.h"

#include <algorithm>
#include <utility>

#include "tools/broker/coordination/routing.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

constexpr ApiRange kFindCoordinatorApi{10, 4, 6, 3};
/// Valid as a group id and as a share partition.
constexpr const char* kProbeKey = "oncelog:AAAAAAAAAAAAAAAAAAAAAQ:0";

}  // namespace

void JavaTopics::await(std::string controller, std::function<void(const Status&)> done) {
  controller_ = std::move(controller);
  done_ = std::move(done);
  check(0);
}

void JavaTopics::check(std::int64_t waited_ms) {
  const ClusterOptions& options = cluster_options(broker_);
  const std::vector<KeyType> missing = missing_java_topics(broker_.image(), options.coordination);
  if (missing.empty()) return done_({});
  if (waited_ms >= options.registration_timeout_ms)
    return done_(make_error(ErrorCode::kUnsupported, explain(missing.front())));
  if (waited_ms == 0)
    log_event(Level::kInfo, "waiting_for_internal_topic", "broker", explain(missing.front()));
  for (const auto& [node, other] : broker_.image().brokers) {
    if (!other.is_fenced) ask(node, missing.front());
  }
  const std::int64_t pause_ms = options.coordination.retry_interval_ms;
  timer_.start(pause_ms, [this, total_ms = waited_ms + pause_ms] { check(total_ms); });
}

void JavaTopics::ask(std::int32_t node, KeyType type) {
  if (node == broker_.options().node_id || peers_.contains(node)) return;
  const ClusterOptions& options = cluster_options(broker_);
  const std::optional<Endpoint> endpoint = peer_endpoint(broker_, node);
  if (!endpoint) {
    last_failure_ = text(" Broker {} has no listener {}; check inter.broker.listener.name.", node,
                         options.inter_broker_listener);
    return;
  }
  const auto received = [this, node](Result<Received<FindCoordinatorResponse>> response) {
    last_failure_ = text(" Broker {}: {}.", node,
                         response.ok() ? error_name(sole_element(response->body.coordinators).error)
                                       : response.error().message);
    peers_.erase(node);
  };
  peers_[node] = std::make_unique<Peer>(broker_.loop(), *options.network, *endpoint);
  peers_[node]->call<FindCoordinatorResponse>(
      kFindCoordinatorApi, FindCoordinatorRequest{{kProbeKey}, static_cast<std::int8_t>(type)},
      options.request_timeout_ms, received);
}

std::string JavaTopics::explain(KeyType type) const {
  const auto running = std::ranges::count_if(
      broker_.image().brokers, [](const auto& other) { return !other.second.is_fenced; });
  return text(
      "in data-only mode, a Java broker must create {} before this broker joins; running brokers: "
      "{}.{} Start more Java brokers, or lower their offsets.topic.replication.factor and "
      "share.coordinator.state.topic.replication.factor (default 3). If the cluster needs no "
      "streams or share groups, {} instead",
      internal_topic(type), running, last_failure_,
      advice_for_full_mode(broker_.image(), controller_));
}

}  // namespace oncelog::tools::broker
