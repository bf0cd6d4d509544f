// Chooses between full and data-only mode.
#include "tools/broker/coordination/mode.h"

#include <string>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

std::string_view to_string(CoordinationMode mode) noexcept {
  return mode == CoordinationMode::kFull ? "full" : "data-only";
}

Result<CoordinationMode> choose_mode(const ClusterMetadata& image) {
  std::string enabled;
  std::string downgrade = "kafka-features.sh --bootstrap-controller HOST:PORT downgrade";
  for (const char* const feature : {"group.version", "streams.version", "share.version"}) {
    if (image.feature_level(feature) == 0) continue;
    enabled += text("{}{}={}", enabled.empty() ? "" : ", ", feature, image.feature_level(feature));
    downgrade += text(" --feature {}=0", feature);
  }
  if (enabled.empty()) {
    log_event(Level::kInfo, "coordination_mode", "broker",
              "full mode: this broker coordinates transactions and classic consumer groups");
    return CoordinationMode::kFull;
  }
  // Neither mode supports share groups. The feature check before registration refuses them.
  if (image.feature_level("share.version") > 0) return CoordinationMode::kDataOnly;
  for (const std::string_view topic : {kOffsetsTopic, kTransactionsTopic}) {
    if (image.topics.contains(std::string(topic))) continue;
    return make_error(
        ErrorCode::kUnsupported,
        text("the cluster has {}, so only Java brokers can coordinate, and {} must exist before "
             "oncelog joins. To have a Java broker create the internal topics, run "
             "`kafka-consumer-groups.sh --bootstrap-server HOST:PORT --describe --group any` and "
             "`kafka-transactions.sh --bootstrap-server HOST:PORT describe --transactional-id "
             "any`. To let oncelog coordinate instead, run `{}`",
             enabled, topic, downgrade));
  }
  log_event(Level::kInfo, "coordination_mode", "broker",
            text("data-only mode, because the cluster has {}: Java brokers coordinate transactions "
                 "and groups. For full mode, run `{}` and restart this broker",
                 enabled, downgrade));
  return CoordinationMode::kDataOnly;
}

}  // namespace oncelog::tools::broker
