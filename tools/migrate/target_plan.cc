// Read-only requests to the target cluster.
#include "tools/migrate/target_plan.h"

#include <algorithm>
#include <map>

#include "tools/common/text.h"
#include "tools/migrate/target_groups.h"
#include "tools/migrate/topic_rules.h"

namespace oncelog::tools::migrate {

bool PlannedTopic::has_phase(Phase phase) const {
  return std::ranges::any_of(partitions, [&](const PlannedPartition& partition) {
    return partition.progress.phase == phase;
  });
}

NewTopic PlannedTopic::creation(const TargetOptions& options) const {
  return {source->name, source->partitions, options.replication_factor, source->config};
}

Result<TargetPlan> describe_target(const Client& admin, const Source& source) {
  ONCELOG_TRY_ASSIGN(const ClusterLayout layout, admin.layout());
  if (layout.brokers.empty())
    return make_error(ErrorCode::kBusy, "the cluster has no active broker");
  // Managed services may deny this request. Topics are checked again once they exist.
  const auto broker = describe_broker(admin, layout.brokers.front());
  if (!broker.ok() && broker.error().code == ErrorCode::kBusy) return broker.error();
  const Properties defaults = topic_defaults_of(broker.ok() ? broker->effective : Properties());
  TargetPlan plan;
  for (const SourceTopic& topic : source.topics) {
    PlannedTopic& planned = plan.emplace_back();
    planned.source = &topic;
    for (const SourceLog& log : topic.logs) {
      planned.partitions.push_back({&log, {}});
      planned.partitions.back().progress.fingerprint = log.fingerprint;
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

Status load_progress(const TargetOptions& options, TargetPlan& plan) {
  GroupOffsets wanted;
  std::map<TopicPartition, PartitionProgress*> destinations;
  for (PlannedTopic& topic : plan) {
    for (auto& [log, progress] : topic.partitions) {
      if (log->name.partition >= topic.existing_partitions) continue;
      wanted[log->name] = {};
      destinations[log->name] = &progress;
    }
  }
  ONCELOG_TRY_ASSIGN(const auto stored,
                     fetch_group_offsets(options.connection, options.id, wanted, !options.dry_run));
  for (const auto& [name, committed] : stored) {
    const auto progress = decode_progress(committed);
    if (!progress) {
      return make_error(
          ErrorCode::kInvalidArgument,
          text("group {} has an offset for {} that is not a migration's; choose another --id",
               options.id, to_string(name)));
    }
    *destinations.at(name) = *progress;
  }
  return {};
}

void check_limits(const PlannedTopic& topic, const TargetOptions& options, TimestampMs now,
                  Findings& findings) {
  const bool exists = topic.existing_partitions > 0;
  const char* const remedy =
      exists ? "change the existing topic's configuration" : "override it with --topic-config";
  for (const auto& [log, progress] : topic.partitions) {
    if (progress.phase != Phase::kCopying) continue;
    for (const std::string& limit : violated_limits(topic.config.effective, log->committed, now))
      findings.refusals.push_back(text("{}: {}; {}", to_string(log->name), limit, remedy));
    if (log->committed.zero_timestamps == 0 || options.allow_zero_timestamps) continue;
    findings.refusals.push_back(
        text("{} has {} with timestamp 0, which librdkafka cannot send; --allow-zero-timestamps "
             "sends 1 instead",
             to_string(log->name), count_text(log->committed.zero_timestamps, "record")));
  }
  const std::int64_t in_sync = integer_of(topic.config.overrides, "min.insync.replicas", 1);
  if (!exists && options.replication_factor > 0 && in_sync > options.replication_factor) {
    findings.refusals.push_back(
        text("{}: min.insync.replicas={} exceeds the replication factor {}; {}", topic.source->name,
             in_sync, options.replication_factor, remedy));
  }
}

Status check_contents(const TargetReader& reader, const PlannedTopic& topic, Findings& findings) {
  const SourceTopic& source = *topic.source;
  if (topic.existing_partitions < source.partitions ||
      (topic.existing_partitions > source.partitions && source.partitions_known &&
       topic.has_phase(Phase::kCopying))) {
    findings.refusals.push_back(text("{} has {} in the target and {} in the source", source.name,
                                     count_text(topic.existing_partitions, "partition"),
                                     source.partitions));
    return {};
  }
  for (const PlannedPartition& partition : topic.partitions) {
    const TopicPartition& name = partition.log->name;
    const PartitionProgress& progress = partition.progress;
    const auto refuse = [&](const std::string& cause) {
      findings.refusals.push_back(
          text("{}: {}; delete the target topic, or select other topics with --topic",
               to_string(name), cause));
    };
    if (progress.fingerprint != partition.log->fingerprint) {
      refuse("the target was migrated from a different source, or the source has changed since");
      continue;
    }
    ONCELOG_TRY_ASSIGN(const auto range, reader.range_of(name));
    if (range.end < progress.target_end) {
      // A new leader's high watermark can lag for a moment.
      return make_error(ErrorCode::kBusy,
                        text("{} ends at offset {} in the target, but an earlier run reached {}",
                             to_string(name), range.end, progress.target_end));
    }
    if (progress.phase != Phase::kCopying) continue;
    findings.resumed = findings.resumed || range.end > range.begin;
    Status read = reader.read(name, {std::max(range.begin, progress.target_end), range.end},
                              [](const rd_kafka_message_t& message) {
                                return make_error(
                                    ErrorCode::kAlreadyExists,
                                    text("the target has other data at offset {}", message.offset));
                              });
    if (!read.ok() && read.error().code != ErrorCode::kAlreadyExists) return read;
    if (!read.ok()) refuse(read.error().message);
  }
  return {};
}

}  // namespace oncelog::tools::migrate
