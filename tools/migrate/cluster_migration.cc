// The order of a migration's steps.
#include "tools/migrate/cluster_migration.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/common/cli.h"
#include "tools/common/text.h"
#include "tools/migrate/read_back.h"
#include "tools/migrate/target_groups.h"
#include "tools/migrate/target_writer.h"
#include "tools/migrate/topic_rules.h"

namespace oncelog::tools::migrate {
namespace {

std::int64_t batch_bytes_for(const TargetPlan& plan) {
  std::int64_t bytes = 1'000'000;
  for (const PlannedTopic& topic : plan) {
    // Leaves room for the batch header and for recompression by the broker.
    bytes = std::min(bytes, batch_limit_of(topic.config.effective) * 15 / 16 - 128);
  }
  return std::max<std::int64_t>(bytes, 1);
}

/// One try at all remaining steps, with clients of its own.
class Attempt {
 public:
  Attempt(Io& io, const Source& source, const TargetOptions& options, Findings& findings,
          MigrationResult& result)
      : io_(io), source_(source), options_(options), findings_(findings), result_(result) {}

  Status run() {
    ONCELOG_TRY(check_target());
    if (options_.dry_run) return {};
    ONCELOG_TRY(create_topics());
    ONCELOG_TRY(protect_records());
    ONCELOG_TRY(timed(result_.copy_ms, [&] { return copy(); }));
    Groups groups;
    ONCELOG_TRY(timed(result_.compare_ms, [&] { return compare(groups); }));
    const Progress progress("setting group offsets");
    for (const auto& [group, offsets] : groups)
      ONCELOG_TRY(commit_group_offsets(options_.connection, group, offsets));
    return finish();
  }

  /// The records that were still to be copied when this attempt began, or -1 if unknown.
  std::int64_t remaining_records() const { return remaining_records_; }

 private:
  Status timed(std::int64_t& total_ms, const std::function<Status()>& step) {
    const std::int64_t start = io_.clock().monotonic_ns();
    Status status = step();
    total_ms += (io_.clock().monotonic_ns() - start) / 1'000'000;
    return status;
  }

  std::vector<PlannedPartition*> in_phase(Phase phase) {
    std::vector<PlannedPartition*> out;
    for (PlannedTopic& topic : plan_) {
      for (PlannedPartition& partition : topic.partitions) {
        if (partition.progress.phase == phase) out.push_back(&partition);
      }
    }
    return out;
  }

  RecordStatistics unverified() {
    RecordStatistics total;
    for (const PlannedPartition* const partition : in_phase(Phase::kCopying))
      total.add(partition->log->committed);
    return total;
  }

  Status check_target() {
    const Progress progress("checking the target");
    ONCELOG_TRY_ASSIGN(admin_, Client::open(RD_KAFKA_PRODUCER, options_.connection, {}));
    ONCELOG_TRY_ASSIGN(plan_, describe_target(*admin_, source_));
    if (!options_.dry_run) {
      ONCELOG_TRY_ASSIGN(
          writer_, TargetWriter::open(options_.connection, {options_.id, batch_bytes_for(plan_),
                                                            options_.transaction_bytes}));
    }
    ONCELOG_TRY(load_progress(options_, plan_));
    remaining_records_ = 0;
    for (const PlannedPartition* const partition : in_phase(Phase::kCopying))
      remaining_records_ += partition->log->committed.records - partition->progress.records;
    ONCELOG_TRY_ASSIGN(
        reader_, TargetReader::open(options_.connection,
                                    kRecordOverheadBytes + unverified().key_and_headers_bytes_max));
    for (const PlannedTopic& topic : plan_) {
      check_limits(topic, options_, io_.clock().wall_ms(), findings_);
      if (topic.existing_partitions > 0) {
        ONCELOG_TRY(check_contents(*reader_, topic, findings_));
      } else if (Status valid = create_topic(*admin_, topic.creation(options_), true);
                 !valid.ok()) {
        if (valid.error().code == ErrorCode::kBusy) return valid;
        findings_.refusals.push_back(valid.error().message);
      }
    }
    return findings_.verdict();
  }

  Status create_topics() {
    if (!in_phase(Phase::kCopying).empty()) {
      Status made = io_.files().make_directory(options_.offset_map);
      if (!made.ok() && made.error().code != ErrorCode::kAlreadyExists) return made;
    }
    const Progress progress("creating topics");
    const std::int64_t batch_bytes = batch_bytes_for(plan_);
    for (PlannedTopic& topic : plan_) {
      if (topic.existing_partitions > 0) continue;
      ONCELOG_TRY(create_topic(*admin_, topic.creation(options_), false));
      topic.existing_partitions = topic.source->partitions;
      ONCELOG_TRY(retry_while_busy(admin_->timeout_ms(), [&]() -> Status {
        ONCELOG_TRY_ASSIGN(topic.config, describe_topic(*admin_, topic.source->name));
        return {};
      }));
      check_limits(topic, options_, io_.clock().wall_ms(), findings_);
      for (const PlannedPartition& partition : topic.partitions)
        ONCELOG_TRY(reader_->range_of(partition.log->name));  // waits for the leader
    }
    ONCELOG_TRY(findings_.verdict());
    if (batch_bytes_for(plan_) < batch_bytes)
      return make_error(ErrorCode::kBusy, "the new topics need smaller batches");
    return {};
  }

  /// Commits the original settings before overriding them, so that any later run can restore them.
  Status protect_records() {
    std::map<std::string, Properties> changes;
    for (PlannedTopic& topic : plan_) {
      if (!topic.has_phase(Phase::kCopying)) continue;
      const Properties overrides = overrides_during_copy(
          topic.config.effective, topic.source->committed, io_.clock().wall_ms());
      if (overrides.empty()) continue;
      changes[topic.source->name] = overrides;
      Properties restore = settings_to_restore(topic);
      for (const auto& setting : overrides)
        restore.emplace(setting.first, value_of(topic.config.overrides, setting.first));
      for (auto& [log, progress] : topic.partitions) {
        if (progress.phase != Phase::kCopying) continue;
        progress.restore = restore;
        ONCELOG_TRY(writer_->select(log->name, progress));
      }
    }
    ONCELOG_TRY(writer_->commit());
    for (const auto& [topic, overrides] : changes)
      ONCELOG_TRY(alter_topic(*admin_, topic, overrides));
    return {};
  }

  static Properties settings_to_restore(const PlannedTopic& topic) {
    Properties out;
    for (const auto& [log, progress] : topic.partitions) {
      if (progress.phase != Phase::kDone)
        out.insert(progress.restore.begin(), progress.restore.end());
    }
    return out;
  }

  Status copy() {
    Progress progress("copying", unverified().bytes);
    const Properties& properties = options_.connection.properties;
    const bool has_codec =
        properties.contains("compression.codec") || properties.contains("compression.type");
    for (PlannedTopic& topic : plan_) {
      const std::string codec(has_codec ? "inherit" : to_string(topic.source->committed.codec));
      for (PlannedPartition& partition : topic.partitions) {
        if (partition.progress.phase == Phase::kCopying)
          ONCELOG_TRY(copy_log(partition, codec, progress));
      }
    }
    return writer_->commit();
  }

  Status copy_log(PlannedPartition& partition, const std::string& codec, Progress& progress) {
    const RecordStatistics& total = partition.log->committed;
    if (total.records > 0)
      progress.advance(total.bytes / total.records * partition.progress.records);
    if (partition.progress.records == total.records) return {};
    CommittedRecords records(*partition.log, partition.progress.source_end);
    ONCELOG_TRY(writer_->select(partition.log->name, partition.progress));
    while (true) {
      ONCELOG_TRY_ASSIGN(const RecordView* const record, records.next());
      if (record == nullptr) return {};
      ONCELOG_TRY(writer_->send(*record, codec));
      progress.advance(record_bytes(*record));
    }
  }

  /// Adds translated offsets to `groups`. Partitions that an earlier run verified are left out,
  /// because their consumers may have moved on.
  Status compare(Groups& groups) {
    Progress progress("comparing", unverified().bytes);
    const auto partitions = in_phase(Phase::kCopying);
    if (partitions.empty()) return {};
    result_.compared = true;
    for (const PlannedPartition* const partition : partitions) {
      const SourceLog& log = *partition->log;
      std::vector<Offset*> positions;
      for (const auto& [group, offsets] : source_.groups) {
        const auto found = offsets.find(log.name);
        // The source may have been the target of an earlier migration.
        if (found == offsets.end() || decode_progress(found->second)) continue;
        positions.push_back(&groups[group].insert(*found).first->second.offset);
      }
      const std::string unfinished = text("{}/{}.tmp", options_.offset_map, to_string(log.name));
      ONCELOG_TRY_ASSIGN(OffsetMap map,
                         OffsetMap::create(io_.files(), unfinished, std::move(positions)));
      ONCELOG_TRY(read_back(*reader_, log, partition->progress.target_end, map, progress));
      ONCELOG_TRY(io_.files().rename(unfinished,
                                     text("{}/{}.csv", options_.offset_map, to_string(log.name))));
    }
    return io_.files().sync_directory(options_.offset_map);
  }

  /// Restored settings allow compaction, after which the comparison could not be repeated.
  Status finish() {
    ONCELOG_TRY(advance(Phase::kCopying));
    for (const PlannedTopic& topic : plan_)
      ONCELOG_TRY(alter_topic(*admin_, topic.source->name, settings_to_restore(topic)));
    return advance(Phase::kVerified);
  }

  Status advance(Phase from) {
    for (PlannedPartition* const partition : in_phase(from)) {
      PartitionProgress& progress = partition->progress;
      if (from == Phase::kVerified) progress.restore.clear();
      progress.phase = progress.restore.empty() ? Phase::kDone : Phase::kVerified;
      ONCELOG_TRY(writer_->select(partition->log->name, progress));
    }
    return writer_->commit();
  }

  Io& io_;
  const Source& source_;
  const TargetOptions& options_;
  Findings& findings_;
  MigrationResult& result_;
  std::int64_t remaining_records_ = -1;
  TargetPlan plan_;  // outlives the writer, which updates its progress
  std::optional<Client> admin_;
  std::optional<TargetReader> reader_;
  std::unique_ptr<TargetWriter> writer_;
};

Status check_id_is_unused(const Source& source, const std::string& id) {
  const auto group = source.groups.find(id);
  if (group == source.groups.end()) return {};
  for (const auto& entry : group->second) {
    if (!decode_progress(entry.second))
      return make_error(ErrorCode::kInvalidArgument,
                        text("the source has a group named {}; choose another --id", id));
  }
  return {};
}

}  // namespace

Result<MigrationResult> migrate_to_cluster(Io& io, const Source& source,
                                           const TargetOptions& options, Findings& findings) {
  constexpr int kFailuresWithoutProgressMax = 5;
  ONCELOG_TRY(check_id_is_unused(source, options.id));
  MigrationResult result;
  std::int64_t remaining = INT64_MAX;
  for (int failures = 1;; ++failures) {
    Attempt attempt(io, source, options, findings, result);
    Status status = attempt.run();
    result.copied_records = std::max(result.copied_records, attempt.remaining_records());
    if (status.ok()) return result;
    if (attempt.remaining_records() >= 0 && attempt.remaining_records() < remaining) {
      remaining = attempt.remaining_records();
      failures = 1;
    }

    if (status.error().code != ErrorCode::kBusy || failures == kFailuresWithoutProgressMax)
      return std::move(status).error();
    findings.refusals.clear();
    print_error(text("{}; retrying", status.error().message));
    io.clock().sleep_ns(failures * std::int64_t{1'000'000'000});
  }
}

}  // namespace oncelog::tools::migrate
