// Combining a topic's overrides with dynamic and static defaults.
#include "tools/broker/settings/replica_config.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/settings/security_setting_names.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/metadata/broker_synonyms.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

void warn_of_dynamic_security(const ClusterMetadata& image, const std::string& resource) {
  const auto found = image.broker_configs.find(resource);
  if (found == image.broker_configs.end()) return;
  for (const auto& [name, value] : found->second) {
    if (!parse_security_name(name)) continue;
    log_event(Level::kWarn, "setting_ignored", "broker",
              text("the dynamic setting {} has no effect; oncelog takes listeners and security "
                   "only from --config and --override",
                   name));
  }
}

TopicDefaults stored_defaults(const ClusterMetadata& image, const std::string& resource) {
  const auto found = image.broker_configs.find(resource);
  return found == image.broker_configs.end() ? TopicDefaults() : topic_defaults_of(found->second);
}

}  // namespace

DynamicDefaults dynamic_defaults_of(const ClusterMetadata& image, std::int32_t node_id) {
  return {stored_defaults(image, std::to_string(node_id)).values,
          stored_defaults(image, "").values};
}

bool ReplicaConfig::update(const ClusterMetadata& image) {
  warn_of_dynamic_security(image, std::to_string(options_.node_id));
  warn_of_dynamic_security(image, "");
  TopicDefaults defaults = stored_defaults(image, std::to_string(options_.node_id));
  defaults.add_fallback(stored_defaults(image, ""));
  defaults.add_fallback({options_.topic_defaults});
  if (options_.cluster)
    defaults.values.emplace("min.insync.replicas", std::to_string(options_.cluster->min_isr));
  return std::exchange(defaults_, defaults) != defaults;
}

LogOptions ReplicaConfig::log_options(const std::string& name, const ClusterTopic& topic) const {
  LogOptions options = options_.log;
  options.retention_ms = kKafkaRetentionMs;
  options.durability = Durability::kDurable;
  options.visibility = Visibility::kEmbedder;
  options.txn_verification = true;
  options.on_damage = OnDamage::kReadOnly;
  options.duplicate_search = options_.cluster && options_.cluster->replication.searches_duplicates;
  return topic_log_options(name, options, topic.config, defaults_);
}

std::int32_t ReplicaConfig::min_isr(const ClusterTopic& topic) const {
  for (const TopicConfig* const config : {&topic.config, &defaults_.values}) {
    const auto found = config->find("min.insync.replicas");
    if (found == config->end()) continue;
    if (const auto count = parse_integer(found->second))
      return static_cast<std::int32_t>(std::clamp<std::int64_t>(*count, 1, INT32_MAX));
  }
  return 1;
}

bool ReplicaConfig::allows_unclean_election(const ClusterTopic& topic) const {
  for (const TopicConfig* const config : {&topic.config, &defaults_.values}) {
    const auto found = config->find("unclean.leader.election.enable");
    if (found != config->end())
      return canonical_value(ConfigType::kBoolean, found->second) == "true";
  }
  return false;
}

bool ReplicaConfig::may_have_gaps(const ClusterTopic& topic) const {
  const auto policy = defaults_.values.find("cleanup.policy");
  return topic.config.contains("cleanup.policy") ||
         (policy != defaults_.values.end() && policy->second.contains("compact"));
}

}  // namespace oncelog::tools::broker
