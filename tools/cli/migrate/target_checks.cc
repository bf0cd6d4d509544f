// Compares the source's statistics with the target's settings, and sends requests without effect.
#include "tools/cli/migrate/target_checks.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "tools/cli/migrate/group_checks.h"
#include "tools/cli/migrate/read_back.h"
#include "tools/cli/migrate/target_producer.h"
#include "tools/cli/migrate/topic_rules.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

void check_client_limits(const SourceLog& log, const ClusterLimits& limits,
                         const TargetOptions& options, Findings& findings) {
  constexpr std::int64_t kReadableHeadersMax = 100'000;
  constexpr std::int64_t kRequestOverheadBytes = 1024;
  const RecordStatistics& records = log.committed;
  const auto refuse = [&](const std::string& cause) {
    findings.refusals.push_back(text("{} has {}", to_string(log.name), cause));
  };
  if (records.zero_timestamps > 0 && !options.allow_zero_timestamps) {
    refuse(
        text("{} with timestamp 0, which librdkafka cannot send; --allow-zero-timestamps sends "
             "1 instead",
             count_text(records.zero_timestamps, "record")));
  }
  if (records.headers_max > kReadableHeadersMax) {
    refuse(text("a record with {} headers, and librdkafka can read back only {}; use --to-files",
                records.headers_max, kReadableHeadersMax));
  }
  for (const auto& [name, unit] :
       {std::pair{"message.max.bytes", 1}, {"queue.buffering.max.kbytes", 1024}}) {
    const std::int64_t limit = integer_of(options.connection.properties, name, INT32_MAX);
    if (records.largest_bytes > limit * unit)
      refuse(text("a record of {} bytes; raise the client property {}={}", records.largest_bytes,
                  name, limit));
  }
  const std::int64_t request_bytes = limits.request_bytes.value_or(INT64_MAX);
  if (records.codec == Codec::kNone &&
      records.largest_bytes > request_bytes - kRequestOverheadBytes) {
    refuse(text("a record of {} bytes; raise the brokers' socket.request.max.bytes={}",
                records.largest_bytes, request_bytes));
  }
}

void check_progress_fits(const PlannedTopic& topic, const ClusterLimits& limits,
                         const TargetOptions& options, TimestampMs now, Findings& findings) {
  PartitionProgress largest;
  largest.fingerprint = largest.groups_fingerprint = INT64_MAX;
  largest.records = topic.source->committed.records;
  largest.transactional = false;
  largest.restore = topic.settings_to_restore(topic.protection(now));
  for (const PlannedPartition& partition : topic.partitions)
    largest.source_end = std::max(largest.source_end, partition.log->log_end);
  const std::string obstacle = obstacle_to_storing(
      options.id, {{topic.partitions.front().log->name, encode_progress(largest)}}, limits);
  if (obstacle.empty()) return;
  findings.refusals.push_back(
      text("group \"{}\" cannot store the progress: {}", options.id, obstacle));
}

/// Empty if an earlier run's progress applies to this run.
std::string conflict_with_progress(const PlannedPartition& partition) {
  const PartitionProgress& progress = partition.progress;
  if (progress.fingerprint != partition.log->fingerprint)
    return "the target was migrated from a different source, or the source has changed since";
  // Stored progress may lack this fingerprint, which is then 0.
  const bool is_same = progress.phase == Phase::kCopying || progress.groups_fingerprint == 0 ||
                       progress.groups_fingerprint == partition.groups_fingerprint;
  return is_same ? "" : "the source's group offsets differ from those that an earlier run set";
}

/// Errors: kAlreadyExists if the partition cannot be migrated into the target.
Status check_partition(const TargetReader& reader, PlannedPartition& partition) {
  if (std::string conflict = conflict_with_progress(partition); !conflict.empty())
    return make_error(ErrorCode::kAlreadyExists, std::move(conflict));
  const TopicPartition& name = partition.log->name;
  PartitionProgress& progress = partition.progress;
  ONCELOG_TRY_ASSIGN(const auto range, reader.range_of(name));
  if (range.end < progress.target_end) {
    // A new leader's high watermark can lag for a moment.
    return make_error(ErrorCode::kBusy,
                      text("{} ends at offset {} in the target, but an earlier run reached {}",
                           to_string(name), range.end, progress.target_end));
  }
  if (progress.phase != Phase::kCopying) return {};
  if (!progress.transactional && partition.has_stored_progress) {
    return catch_up(reader, *partition.log, range.end, progress);
  }
  ONCELOG_TRY(reader.read(name, {std::max(range.begin, progress.target_end), range.end},
                          [](const rd_kafka_message_t& message) {
                            return make_error(
                                ErrorCode::kAlreadyExists,
                                text("the target has other data at offset {}", message.offset));
                          }));
  partition.has_markers = progress.transactional && range.end > range.begin;
  if (!progress.transactional) progress.target_end = range.end;
  return {};
}

Status unless_busy(const Status& status) {
  return !status.ok() && status.error().code == ErrorCode::kBusy ? Status{} : status;
}

}  // namespace

Status check_limits(PlannedTopic& topic, const ClusterLimits& limits, const TargetOptions& options,
                    TimestampMs now, Findings& findings) {
  const bool exists = topic.existing_partitions > 0;
  const char* const remedy =
      exists ? "change the existing topic's configuration" : "override it with --topic-config";
  const Properties& config = topic.config.effective;
  std::vector<const SourceLog*> logs;
  for (const PlannedPartition& partition : topic.partitions) {
    if (partition.progress.phase != Phase::kCopying) continue;
    const SourceLog& log = *logs.emplace_back(partition.log);
    for (const std::string& limit : violated_limits(config, log.committed, now))
      findings.refusals.push_back(text("{}: {}; {}", to_string(log.name), limit, remedy));
    check_client_limits(log, limits, options, findings);
  }
  if (logs.empty()) return {};
  check_progress_fits(topic, limits, options, now, findings);
  for (const auto& [name, value] : topic.missing_retention) {
    findings.note_once(
        text("{}: the existing topic gets {}={}, because the cluster's default keeps fewer records "
             "than the source",
             topic.source->name, name, value));
  }
  const std::int64_t in_sync = integer_of(topic.config.overrides, "min.insync.replicas", 1);
  if (!exists && options.replication_factor > 0 && in_sync > options.replication_factor) {
    findings.refusals.push_back(
        text("{}: min.insync.replicas={} exceeds the replication factor {}; {}", topic.source->name,
             in_sync, options.replication_factor, remedy));
  }
  const std::vector<Compression> candidates = compression_candidates(
      topic.source->committed.codec, config, options.connection.properties, available_codecs());
  ONCELOG_TRY_ASSIGN(const CompressionChoice choice, choose_compression(logs, config, candidates));
  topic.compression = choice.compression;
  if (!choice.violation.empty())
    findings.refusals.push_back(text("{}; {}", choice.violation, remedy));
  if (choice.compression != candidates.front()) {
    findings.note_once(text("{} is compressed with {} at level {}, so that its largest records fit",
                            topic.source->name, to_string(choice.compression.codec),
                            choice.compression.level));
  }
  return {};
}

Status wait_until_settled(const TargetClients& clients, const TargetPlan& plan) {
  constexpr int kPausesMax = 10;
  std::vector<std::pair<const PlannedPartition*, Offset>> moving;
  for (const PlannedTopic& topic : plan.topics) {
    for (const PlannedPartition& partition : topic.partitions) {
      const PartitionProgress& progress = partition.progress;
      if (partition.has_stored_progress && progress.phase == Phase::kCopying &&
          !progress.transactional && partition.log->name.partition < topic.existing_partitions)
        moving.emplace_back(&partition, progress.target_end);
    }
  }
  for (int pauses = 0; pauses < kPausesMax; ++pauses) {
    for (const auto& [partition, end] : std::exchange(moving, {})) {
      ONCELOG_TRY_ASSIGN(const auto range,
                         clients.reader_of(*partition).range_of(partition->log->name));
      if (range.end > end) moving.emplace_back(partition, range.end);
    }
    if (moving.empty()) break;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  return {};
}

Status check_contents(const TargetClients& clients, PlannedTopic& topic, Findings& findings) {
  const SourceTopic& source = *topic.source;
  if (topic.existing_partitions < source.partitions ||
      (topic.existing_partitions > source.partitions && source.partitions_known &&
       topic.has_phase(Phase::kCopying))) {
    findings.refusals.push_back(text("{} has {} in the target and {} in the source", source.name,
                                     count_text(topic.existing_partitions, "partition"),
                                     source.partitions));
    return {};
  }
  for (PlannedPartition& partition : topic.partitions) {
    Status usable = check_partition(clients.reader_of(partition), partition);
    if (usable.ok()) continue;
    if (usable.error().code != ErrorCode::kAlreadyExists) return usable;
    findings.refusals.push_back(
        text("{}: {}; delete the target topic, or select other topics with --topic",
             to_string(partition.log->name), usable.error().message));
  }
  return {};
}

Status check_permissions(const Client& admin, TargetGroups& groups, const PlannedTopic& topic,
                         const TargetOptions& options, TimestampMs now, Findings& findings) {
  if (!topic.has_phase(Phase::kCopying)) return {};
  const std::string& name = topic.source->name;
  if (topic.existing_partitions == 0) {
    const Status creatable = create_topic(admin, topic.creation(options), true);
    if (!creatable.ok()) return findings.refuse_unless(creatable);
    // A permitted request for a topic that does not exist fails with kBusy.
    ONCELOG_TRY(findings.refuse_unless(unless_busy(describe_topic(admin, name).status())));
  }
  if (Properties overrides = topic.protection(now); !overrides.empty()) {
    overrides.insert(topic.config.overrides.begin(), topic.config.overrides.end());
    ONCELOG_TRY(findings.refuse_unless(unless_busy(validate_overrides(admin, name, overrides))));
  }
  return findings.refuse_unless(groups.probe_commit(options.id, name));
}

void check_names(const TargetPlan& plan, Findings& findings) {
  std::map<std::string, std::string> names;
  for (const PlannedTopic& topic : plan.topics) {
    if (topic.existing_partitions > 0) continue;
    std::string key = topic.source->name;
    std::ranges::replace(key, '.', '_');
    const auto [first, is_new] = names.emplace(key, topic.source->name);
    if (is_new) continue;
    findings.refusals.push_back(
        text("Kafka does not distinguish the topic names {} and {}; select one with --topic",
             first->second, topic.source->name));
  }
}

}  // namespace oncelog::tools::migrate
