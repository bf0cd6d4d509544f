// Derives the metadata image of a single node from its options and logs.
#include "tools/broker/topics/local_image.h"

#include <memory>

namespace oncelog::tools::broker {

LocalImage::LocalImage(const BrokerOptions& options) : node_id_(options.node_id) {
  ClusterBroker& self = image_.brokers[node_id_];
  self.is_fenced = false;
  self.endpoints[kAnyListener] = {options.host, options.port};
  for (const Listener& listener : options.listeners)
    self.endpoints[listener.name] = {listener.advertised.host, listener.advertised.port};
}

void LocalImage::update(const Topics& topics, const std::string& name) {
  if (watcher_) watcher_(name);
  if (const auto old = image_.topics.extract(name)) image_.topic_names.erase(old.mapped().id);
  const Topic* const topic = topics.find(name);
  if (topic == nullptr) return;
  ClusterTopic& entry = image_.topics[name];
  entry.id = topic->id;
  entry.config = topic->config;
  image_.topic_names[topic->id] = name;
  for (const std::shared_ptr<Partition>& partition : topic->partitions) {
    ClusterPartition& state = entry.partitions[partition->name.partition];
    state.replicas.push_back(node_id_);
    if (partition->log) {
      state.isr.push_back(node_id_);
      state.leader = node_id_;
      state.leader_epoch = partition->log->leader_epoch();
    } else {
      state.directories.push_back(kLostDirectory);
    }
  }
}

void LocalImage::update_all(const Topics& topics) {
  for (const auto& [name, topic] : topics.all())
    update(topics, name);
}

}  // namespace oncelog::tools::broker
