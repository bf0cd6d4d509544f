// The states of a registered broker, and their effect on its partitions.
#include "tools/torture/cluster/controller/broker_sessions.h"

#include <algorithm>
#include <utility>

namespace oncelog::tools::broker::simulation {

BrokerSessions::Contact& BrokerSessions::touch(NodeId node) {
  Contact& contact = sessions_.try_emplace(node, loop_).first->second;
  contact.expiry.start(model_.options().session_timeout_ms, [this, node] { fence(node); });
  return contact;
}

void BrokerSessions::take_over() {
  for (const auto& [node, broker] : model_.state().brokers) {
    if (!broker.is_fenced) touch(node);
  }
}

bool BrokerSessions::supports_features(const BrokerRegistrationRequest& request) const {
  return std::ranges::all_of(model_.state().features, [&](const auto& feature) {
    const auto range = std::ranges::find(request.features, feature.first, &FeatureRange::name);
    if (range == request.features.end()) return feature.second == 0;
    return range->lowest <= feature.second && feature.second <= range->highest;
  });
}

BrokerRegistrationResponse BrokerSessions::register_broker(
    const BrokerRegistrationRequest& request) {
  if (request.cluster_id != kSimClusterId) return {KafkaError::kInconsistentClusterId};
  if (!supports_features(request)) return {KafkaError::kUnsupportedVersion};
  if (request.directories.empty()) return {KafkaError::kInvalidRegistration};
  const NodeId node = request.broker;
  const ModelBroker* const earlier = model_.find_broker(node);
  const bool is_repeated = earlier != nullptr && earlier->incarnation == request.incarnation;
  const auto session = sessions_.find(node);
  if (!is_repeated && session != sessions_.end() && session->second.expiry.is_pending())
    return {KafkaError::kDuplicateBrokerRegistration};

  ModelBroker broker = is_repeated ? *earlier : ModelBroker();
  const bool crashed = earlier != nullptr && earlier->epoch != request.previous_broker_epoch;
  if (!is_repeated) {
    sessions_.erase(node);
    leave_isrs(node, crashed);
  }
  broker.incarnation = request.incarnation;
  broker.rack = request.rack;
  broker.directories = request.directories;
  broker.features = request.features;
  broker.listeners.clear();
  for (const BrokerRegistrationRequest::Listener& listener : request.listeners)
    broker.listeners.push_back(
        {listener.name, listener.host, listener.port, listener.security_protocol});
  model_.put_broker(node, std::move(broker));
  const std::int64_t epoch = model_.state().brokers.at(node).epoch;
  model_.trace().line("controller: broker {} registered with epoch {}{}", node, epoch,
                      crashed && !is_repeated ? " after an unclean shutdown" : "");
  touch(node);
  model_.commit();
  return {KafkaError::kNone, epoch};
}

BrokerHeartbeatResponse BrokerSessions::heartbeat(const BrokerHeartbeatRequest& request) {
  const NodeId node = request.broker;
  const ModelBroker* const broker = model_.find_broker(node);
  if (broker == nullptr || broker->epoch != request.broker_epoch)
    return {KafkaError::kStaleBrokerEpoch};
  Contact& contact = touch(node);
  contact.metadata_offset = request.metadata_offset;
  fail_directories(node, request.offline_directories);
  BrokerHeartbeatResponse response{.is_caught_up = request.metadata_offset >= broker->epoch};
  if (broker->is_fenced) {
    response.should_shut_down = request.want_shut_down;
    if (!request.want_shut_down && !request.want_fence && response.is_caught_up) unfence(node);
  } else if (request.want_fence && !contact.shutdown_offset) {
    response.should_shut_down = request.want_shut_down;
    fence(node);
  } else if (request.want_shut_down || contact.shutdown_offset) {
    response.should_shut_down = continue_shutdown(node, contact);
    if (response.should_shut_down) fence(node);
  }
  response.is_fenced = broker->is_fenced;
  return response;
}

/// Returns whether the broker leads nothing, and every active broker knows that.
bool BrokerSessions::continue_shutdown(NodeId node, Contact& contact) {
  if (contact.shutdown_offset) {
    return std::ranges::all_of(sessions_, [&](const auto& other) {
      return !model_.state().brokers.at(other.first).is_active() ||
             other.second.metadata_offset >= contact.shutdown_offset;
    });
  }
  const auto leads = [&](const TopicPartition& name) { return model_.leader_of(name) == node; };
  if (std::ranges::none_of(model_.partitions(), leads)) return true;
  model_.trace().line("controller: broker {} begins a controlled shutdown", node);
  ModelBroker broker = model_.state().brokers.at(node);
  broker.is_stopping = true;
  model_.change_broker(node, broker);
  leave_isrs(node, false);
  model_.commit();
  contact.shutdown_offset = model_.log().end_offset() - 1;
  return false;
}

void BrokerSessions::fail_directories(NodeId node, const std::vector<TopicId>& failed) {
  ModelBroker broker = model_.state().brokers.at(node);
  const auto has_failed = [&](const TopicId& id) { return std::ranges::count(failed, id) > 0; };
  if (std::erase_if(broker.directories, has_failed) == 0) return;
  model_.trace().line("controller: a directory of broker {} has failed", node);
  model_.change_broker(node, broker);
  for (const TopicPartition& name : model_.partitions()) {
    ModelPartition wanted = model_.at(name);
    for (std::size_t i = 0; i < wanted.replicas.size(); ++i) {
      if (wanted.replicas[i] == node && has_failed(wanted.directories[i]))
        std::erase(wanted.isr, node);
    }
    model_.change_partition(name, std::move(wanted), model_.rules_for(name));
  }
  model_.commit();
}

void BrokerSessions::fence(NodeId node) {
  ModelBroker broker = model_.state().brokers.at(node);
  if (std::exchange(broker.is_fenced, true)) return;
  model_.trace().line("controller: broker {} fenced", node);
  sessions_.at(node).shutdown_offset.reset();
  leave_isrs(node, false);
  model_.change_broker(node, broker);
  model_.commit();
}

void BrokerSessions::unfence(NodeId node) {
  model_.trace().line("controller: broker {} unfenced", node);
  ModelBroker broker = model_.state().brokers.at(node);
  broker.is_fenced = false;
  model_.change_broker(node, broker);
  for (const TopicPartition& name : model_.partitions()) {
    if (model_.leader_of(name) == kNoNode)
      model_.change_partition(name, model_.at(name), model_.rules_for(name));
  }
  model_.commit();
}

void BrokerSessions::leave_isrs(NodeId node, bool crashed) {
  for (const TopicPartition& name : model_.partitions()) {
    ModelPartition wanted = model_.at(name);
    if (std::erase(wanted.isr, node) == 0 && !has_node(wanted.elr, node)) continue;
    ElectionRules rules = model_.rules_for(name);
    if (crashed) rules.crashed = node;
    rules.can_lead = [node, others = rules.can_lead](NodeId candidate, const TopicId& directory) {
      return candidate != node && others(candidate, directory);
    };
    model_.change_partition(name, std::move(wanted), rules);
  }
}

}  // namespace oncelog::tools::broker::simulation
