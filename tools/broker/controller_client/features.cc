// The supported feature levels, and the commands that bring a cluster to them.
#include "tools/broker/controller_client/features.h"

#include <algorithm>
#include <map>
#include <string>

#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kMetadataVersion = "metadata.version";
/// 3.7-IV2 added directory ids. Every controller that the broker can read from supports it, so the
/// advice to upgrade is always valid.
constexpr std::int16_t kMetadataVersionMin = 17;
constexpr std::int16_t kMetadataVersionOfKafka44 = 33;

std::string levels_of(const FeatureRange& range) {
  return range.lowest == range.highest ? text("only {}", range.lowest)
                                       : text("{} to {}", range.lowest, range.highest);
}

void append(std::string& list, const char* separator, const std::string& item) {
  list += list.empty() ? item : separator + item;
}

}  // namespace

std::vector<FeatureRange> supported_features(const JavaGroups& allowed) {
  std::vector<FeatureRange> features{
      {kMetadataVersion, kMetadataVersionMin, kMetadataVersionOfKafka44},
      {"kraft.version", 0, 1},
      {"transaction.version", 0, 2},
      {"eligible.leader.replicas.version", 0, 1},
      {"group.version", 0, 1}};
  if (allowed.streams) features.push_back({"streams.version", 0, 1});
  if (allowed.share) features.push_back({"share.version", 0, 2});
  return features;
}

Status check_features(const ClusterMetadata& image, const std::vector<FeatureRange>& supported,
                      const Endpoint& controller) {
  std::map<std::string, std::int16_t> levels = image.features;
  for (const FeatureRange& range : supported)
    levels.try_emplace(range.name, std::int16_t{0});
  std::string causes;
  std::string upgrades;
  std::string downgrades;
  bool needs_newer_release = false;
  for (const auto& [name, level] : levels) {
    const auto found = std::ranges::find(supported, name, &FeatureRange::name);
    const FeatureRange range = found != supported.end() ? *found : FeatureRange{name};
    if (level >= range.lowest && level <= range.highest) continue;
    append(causes, "; ",
           text("the cluster has {} {}, but oncelog supports {}", name, level, levels_of(range)));
    if (level < range.lowest) {
      upgrades += text(" --feature {}={}", name, range.lowest);
    } else if (name == kMetadataVersion || name == "kraft.version") {
      needs_newer_release = true;  // Kafka cannot downgrade these
    } else {
      downgrades += text(" --feature {}={}", name, range.highest);
    }
  }
  if (causes.empty()) return {};
  if (needs_newer_release) {
    return make_error(ErrorCode::kUnsupported,
                      causes + "; install an oncelog release that supports this Kafka version");
  }
  // Below this level, Kafka's tools cannot connect to a controller.
  constexpr std::int16_t kControllerToolsFrom = 15;
  const std::string tool =
      levels[kMetadataVersion] < kControllerToolsFrom
          ? "kafka-features.sh --bootstrap-server JAVA_BROKER:PORT"
          : "kafka-features.sh --bootstrap-controller " + format_endpoint(controller);
  std::string commands;
  if (!upgrades.empty()) append(commands, " && ", tool + " upgrade" + upgrades);
  if (!downgrades.empty()) append(commands, " && ", tool + " downgrade" + downgrades);
  return make_error(ErrorCode::kUnsupported,
                    text("{}; to change this for the whole cluster, run: {}", causes, commands));
}

}  // namespace oncelog::tools::broker
