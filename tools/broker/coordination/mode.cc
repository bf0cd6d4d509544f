// Chooses between full and data-only mode.
#include "tools/broker/coordination/mode.h"

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

/// Kafka 4.1, the first release with a share coordinator.
constexpr std::int16_t kShareCoordinatorFrom = 27;

std::vector<std::string> java_group_features(const ClusterMetadata& image) {
  std::vector<std::string> enabled{"streams.version", "share.version"};
  std::erase_if(enabled, [&](const std::string& name) { return image.feature_level(name) == 0; });
  return enabled;
}

bool is_full_mode(const ClusterMetadata& image, const CoordinationOptions& options) {
  return options.coordinates_groups && java_group_features(image).empty();
}

}  // namespace

std::string_view to_string(CoordinationMode mode) noexcept {
  return mode == CoordinationMode::kFull ? "full" : "data-only";
}

std::string advice_for_full_mode(const ClusterMetadata& image, const std::string& controller) {
  std::string levels;
  for (const std::string& feature : java_group_features(image))
    levels += text(" --feature {}=0", feature);
  if (levels.empty()) return "remove group.coordinator.enable=false";
  return text("run `kafka-features.sh --bootstrap-controller {} downgrade{}`", controller, levels);
}

CoordinationMode choose_mode(const ClusterMetadata& image, const CoordinationOptions& options) {
  if (is_full_mode(image, options)) {
    log_event(Level::kInfo, "coordination_mode", "broker",
              "full mode: this broker coordinates transactions and consumer groups");
    return CoordinationMode::kFull;
  }
  log_event(Level::kInfo, "coordination_mode", "broker",
            text("data-only mode: this broker coordinates transactions, and Java brokers "
                 "coordinate all groups. For full mode, without streams and share groups, {} and "
                 "restart this broker",
                 advice_for_full_mode(image, "HOST:PORT")));
  log_event(image.feature_level("share.version") > 0 ? Level::kWarn : Level::kInfo,
            "share_groups_unsupported", "broker",
            "share consumers get an error for the partitions that this broker leads; those of Java "
            "leaders are not affected");
  return CoordinationMode::kDataOnly;
}

bool may_replicate(CoordinationMode mode, std::string_view topic) {
  return mode == CoordinationMode::kFull || (topic != kOffsetsTopic && topic != kShareStateTopic);
}

std::vector<KeyType> missing_java_topics(const ClusterMetadata& image,
                                         const CoordinationOptions& options) {
  std::vector<KeyType> missing;
  if (is_full_mode(image, options)) return missing;
  if (!image.topics.contains(std::string(kOffsetsTopic))) missing.push_back(KeyType::kGroup);
  // The setting prepares a cluster for the features of Kafka 4.2, which include share groups.
  const bool expects_share_groups =
      image.feature_level("share.version") > 0 ||
      (!options.coordinates_groups &&
       image.feature_level("metadata.version") >= kShareCoordinatorFrom);
  if (expects_share_groups && !image.topics.contains(std::string(kShareStateTopic)))
    missing.push_back(KeyType::kSharePartition);
  return missing;
}

std::vector<FeatureRange> features_of(CoordinationMode mode, const ClusterMetadata& image) {
  const bool is_data_only = mode == CoordinationMode::kDataOnly;
  return supported_features(
      {.streams = is_data_only,
       .share = is_data_only && image.topics.contains(std::string(kShareStateTopic))});
}

}  // namespace oncelog::tools::broker
