// A broker's last registration counts also while it is down.
#include "tools/broker/cluster/upload_gate.h"

#include <string_view>
#include <utility>

#include "tools/broker/controller_client/features.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Empty if it has none.
std::string announced_bucket(const ClusterBroker& broker) {
  constexpr std::string_view kPrefix = kRemoteStorageFeature;
  for (const auto& feature : broker.features) {
    if (feature.first.starts_with(kPrefix)) return feature.first.substr(kPrefix.size());
  }
  return {};
}

}  // namespace

std::string UploadGate::find_obstacle(const TopicPartition& name) const {
  const ClusterPartition* const partition = image_.find_partition(name.topic, name.partition);
  if (partition == nullptr || !is_tiered(image_.topics.at(name.topic).config)) return {};
  if (!options_.remote.store)
    return "this broker has no bucket; set remote.log.storage.system.enable=true and "
           "remote.storage.url";
  const std::string own = options_.remote.store->location();
  for (const std::int32_t node : partition->replicas) {
    if (node == options_.node_id) continue;
    const ClusterBroker* const broker = image_.find_broker(node);
    if (broker == nullptr) return text("broker {} is not registered; reassign its replica", node);
    const std::string bucket = announced_bucket(*broker);
    if (bucket.empty()) {
      return text(
          "broker {} is a Java broker or an earlier release, or has no bucket; set "
          "remote.storage.url={} on an upgraded broker, or reassign its replica",
          node, own);
    }
    if (bucket != own)
      return text("broker {} has remote.storage.url={}, but this broker has {}", node, bucket, own);
  }
  return {};
}

bool UploadGate::update(const TopicPartition& name) {
  std::string obstacle = find_obstacle(name);
  if (obstacle.empty()) {
    if (obstacles_.erase(name) > 0)
      log_event(Level::kInfo, "tiering_resumed", to_string(name), "no replica prevents uploads");
    return false;
  }
  std::string& logged = obstacles_[name];
  if (logged != obstacle) {
    log_event(Level::kWarn, "tiering_paused", to_string(name),
              "keeping all new records on the local disk, because " + obstacle);
    logged = std::move(obstacle);
  }
  return true;
}

}  // namespace oncelog::tools::broker
