// Reads the limits from a broker's configuration, or else from that of existing topics.
#include "tools/cli/migrate/cluster_limits.h"

#include <string>

#include "tools/cli/migrate/kafka_client.h"
#include "tools/cli/migrate/topic_rules.h"

namespace oncelog::tools::migrate {
namespace {

/// Managed services and ACLs may deny the request.
Result<DescribedConfig> empty_if_denied(Result<DescribedConfig> config) {
  if (!config.ok() && config.error().code != ErrorCode::kBusy) return DescribedConfig();
  return config;
}

/// A topic shows the cluster's default for each setting that it does not override.
Properties defaults_shown_by_topics(const Client& admin, const ClusterLayout& layout) {
  constexpr int kTopicsMax = 10;
  Properties defaults;
  int asked = 0;
  for (const auto& topic : layout.leaders) {
    if (++asked > kTopicsMax) break;
    const Result<DescribedConfig> config = describe_topic(admin, topic.first);
    if (!config.ok()) continue;
    for (const auto& setting : config->effective) {
      if (!config->overrides.contains(setting.first)) defaults.insert(setting);
    }
  }
  return defaults;
}

std::optional<std::int64_t> limit_of(const Properties& broker, const std::string& name) {
  const std::int64_t value = integer_of(broker, name, -1);
  return value < 0 ? std::nullopt : std::optional(value);
}

}  // namespace

Result<ClusterLimits> read_cluster_limits(const Client& admin, const ClusterLayout& layout) {
  constexpr const char* kOffsetsTopic = "__consumer_offsets";
  if (layout.brokers.empty())
    return make_error(ErrorCode::kBusy, "the cluster has no active broker");
  ONCELOG_TRY_ASSIGN(const DescribedConfig broker,
                     empty_if_denied(describe_broker(admin, layout.brokers.front())));
  ClusterLimits out;
  out.topic_defaults = broker.effective.empty() ? defaults_shown_by_topics(admin, layout)
                                                : topic_defaults_of(broker.effective);
  DescribedConfig offsets;
  if (layout.leaders.contains(kOffsetsTopic)) {
    ONCELOG_TRY_ASSIGN(offsets, empty_if_denied(describe_topic(admin, kOffsetsTopic)));
  }
  out.offsets_batch_bytes =
      batch_limit_of(offsets.effective.empty() ? out.topic_defaults : offsets.effective);
  out.offset_metadata_bytes = limit_of(broker.effective, "offset.metadata.max.bytes");
  out.request_bytes = limit_of(broker.effective, "socket.request.max.bytes");
  out.transaction_timeout_ms = limit_of(broker.effective, "transaction.max.timeout.ms");
  return out;
}

}  // namespace oncelog::tools::migrate
