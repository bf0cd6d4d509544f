// Read-only requests to the target cluster.
#include "tools/cli/migrate/target_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "tools/cli/migrate/topic_rules.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

/// The source may have been the target of an earlier migration.
bool is_consumer_position(const GroupOffset& offset) {
  return !decode_progress(offset).has_value();
}

/// FNV-1a, because the values are stored and must not depend on the standard library.
std::map<TopicPartition, std::uint64_t> hash_offsets_by_partition(const Groups& groups) {
  std::map<TopicPartition, std::uint64_t> hashes;
  for (const auto& [group, offsets] : groups) {
    for (const auto& [name, committed] : offsets) {
      std::uint64_t& hash = hashes.try_emplace(name, 0xcbf29ce484222325U).first->second;
      for (const char byte : text("{}:{}{}:{}:{}", group.size(), group, committed.offset,
                                  committed.metadata.size(), committed.metadata))
        hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
    }
  }
  return hashes;
}

}  // namespace

bool PlannedTopic::has_phase(Phase phase) const {
  return std::ranges::any_of(partitions, [&](const PlannedPartition& partition) {
    return partition.progress.phase == phase;
  });
}

NewTopic PlannedTopic::creation(const TargetOptions& options) const {
  return {source->name, source->partitions, options.replication_factor, source->config};
}

void PlannedTopic::add_missing_retention(const Properties& defaults) {
  if (existing_partitions == 0 || !has_phase(Phase::kCopying)) return;
  const Properties suspended = settings_to_restore();
  // Null if the topic has a value of its own, or the source has none.
  const auto followed_defaults = [&](const std::string& name) -> const Properties* {
    const bool is_suspended = suspended.contains(name);
    const bool is_own = !value_of(is_suspended ? suspended : config.overrides, name).empty();
    if (is_own || !source->config.contains(name)) return nullptr;
    return is_suspended ? &defaults : &config.effective;
  };
  const std::string policy = "cleanup.policy";
  const Properties* followed = followed_defaults(policy);
  if (followed != nullptr && has_cleanup_policy(*followed, "compact") &&
      !has_cleanup_policy(source->config, "compact"))
    config.effective[policy] = missing_retention[policy] = source->config.at(policy);
  if (!has_cleanup_policy(config.effective, "delete")) return;
  for (const std::string name : {"retention.bytes", "retention.ms"}) {
    followed = followed_defaults(name);
    if (followed == nullptr) continue;
    const std::int64_t limit = integer_of(*followed, name, 0);
    const std::int64_t wanted =
        has_cleanup_policy(source->config, "delete") ? integer_of(source->config, name, -1) : -1;
    if (limit >= 0 && (wanted < 0 || wanted > limit))
      config.effective[name] = missing_retention[name] = std::to_string(wanted);
  }
}

Properties PlannedTopic::protection(TimestampMs now) const {
  Properties out = overrides_during_copy(config.effective, source->committed, now);
  out.insert(missing_retention.begin(), missing_retention.end());
  return out;
}

Properties PlannedTopic::settings_to_restore(const Properties& protection) const {
  Properties out = missing_retention;
  for (const PlannedPartition& partition : partitions) {
    if (partition.progress.phase != Phase::kDone)
      out.insert(partition.progress.restore.begin(), partition.progress.restore.end());
  }
  for (const auto& setting : protection)
    out.emplace(setting.first, value_of(config.overrides, setting.first));
  return out;
}

Groups TargetPlan::groups_to_set(const Source& source) const {
  std::set<TopicPartition> unverified;
  for (const PlannedTopic& topic : topics) {
    for (const PlannedPartition& partition : topic.partitions) {
      if (partition.progress.phase == Phase::kCopying) unverified.insert(partition.log->name);
    }
  }
  Groups out;
  for (const auto& [group, offsets] : source.groups) {
    for (const auto& offset : offsets) {
      if (unverified.contains(offset.first) && is_consumer_position(offset.second))
        out[group].insert(offset);
    }
  }
  return out;
}

Result<TargetPlan> describe_target(const Client& admin, const Source& source,
                                   const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const ClusterLayout layout, admin.layout());
  TargetPlan plan;
  ONCELOG_TRY_ASSIGN(plan.limits, read_cluster_limits(admin, layout));
  const Properties& defaults = plan.limits.topic_defaults;
  auto hashes = hash_offsets_by_partition(source.groups);
  for (const SourceTopic& topic : source.topics) {
    PlannedTopic& planned = plan.topics.emplace_back();
    planned.source = &topic;
    for (const SourceLog& log : topic.logs) {
      PlannedPartition& partition = planned.partitions.emplace_back();
      partition.log = &log;
      partition.progress.fingerprint = log.fingerprint;
      partition.progress.transactional = options.transactions;
      partition.groups_fingerprint = static_cast<std::int64_t>((hashes[log.name] >> 1U) | 1U);
    }
    if (const auto found = layout.leaders.find(topic.name); found != layout.leaders.end()) {
      planned.existing_partitions = std::ssize(found->second);
      ONCELOG_TRY_ASSIGN(planned.config, describe_topic(admin, topic.name));
    } else {
      planned.config = {topic.config, topic.config};
      planned.config.effective.insert(defaults.begin(), defaults.end());
    }
  }
  return plan;
}

Status load_progress(TargetGroups& groups, const TargetOptions& options, TargetPlan& plan) {
  GroupOffsets wanted;
  std::map<TopicPartition, PlannedPartition*> destinations;
  for (PlannedTopic& topic : plan.topics) {
    for (PlannedPartition& partition : topic.partitions) {
      const TopicPartition& name = partition.log->name;
      const bool exists = name.partition < topic.existing_partitions;
      if (exists) destinations[name] = &partition;
      // The request is needed even if no topic exists, to wait for the group coordinator.
      if (exists || wanted.empty()) wanted[name] = {};
    }
  }
  ONCELOG_TRY_ASSIGN(const GroupOffsets stored, groups.fetch_progress(wanted));
  for (const auto& [name, committed] : stored) {
    if (!destinations.contains(name)) continue;
    const auto progress = decode_progress(committed);
    if (!progress) {
      return make_error(
          ErrorCode::kInvalidArgument,
          text("group {} has an offset for {} that is not a migration's; choose another --id",
               options.id, to_string(name)));
    }
    destinations.at(name)->progress = *progress;
    destinations.at(name)->has_stored_progress = true;
  }
  return {};
}

}  // namespace oncelog::tools::migrate
