// The order of a migration's steps.
#include "tools/cli/migrate/cluster_migration.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/cli/migrate/group_checks.h"
#include "tools/cli/migrate/read_back.h"
#include "tools/cli/migrate/target_checks.h"
#include "tools/cli/migrate/target_clients.h"
#include "tools/cli/migrate/topic_rules.h"
#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

std::int64_t batch_bytes_for(const TargetPlan& plan) {
  std::int64_t bytes = 1'000'000;
  for (const PlannedTopic& topic : plan.topics)
    bytes = std::min(bytes, safe_batch_bytes_of(topic.config.effective));
  return std::max<std::int64_t>(1,
                                std::min(bytes, plan.limits.request_bytes.value_or(INT64_MAX) / 2));
}

/// A partition's name can be as long as a file name, and then leaves no room for an extension.
std::string map_file_name(const TopicPartition& partition, bool is_finished) {
  constexpr std::size_t kStemBytesMax = 251;
  const std::string stem = to_string(partition);
  if (stem.size() <= kStemBytesMax) return stem + (is_finished ? ".csv" : ".tmp");
  return is_finished ? stem : stem.substr(stem.size() - kStemBytesMax) + ".tmp";
}

/// REQUIRES: there is one.
std::string partitions_text(const std::vector<TopicPartition>& partitions) {
  std::string first = to_string(partitions.front());
  if (partitions.size() == 1) return first;
  return text("{} and {}", first, count_text(partitions.size() - 1, "other partition"));
}

void note_markers(const std::vector<TopicPartition>& partitions, Findings& findings) {
  if (partitions.empty()) return;
  findings.note_once(text(
      "in {}, transaction markers with the time of the migration precede records, so a search by "
      "time (offsetsForTimes) can return an offset that is too early; a migration into new topics "
      "without --transactions avoids that",
      partitions_text(partitions)));
}

void note_transactions(const TargetPlan& plan, Findings& findings) {
  std::vector<TopicPartition> partitions;
  for (const PlannedTopic& topic : plan.topics) {
    for (const PlannedPartition& partition : topic.partitions) {
      if (partition.progress.transactional) partitions.push_back(partition.log->name);
    }
  }
  if (partitions.empty()) return;
  findings.needs_read_committed = true;
  findings.note_once(
      text("the copy of {} uses transactions, and an interruption leaves aborted records in the "
           "target; consumers must use isolation.level=read_committed to skip them",
           partitions_text(partitions)));
}

/// One try at all remaining steps, with clients of its own.
class Attempt {
 public:
  Attempt(Io& io, const Source& source, const TargetOptions& options, Findings& findings,
          MigrationResult& result)
      : io_(io), source_(source), options_(options), findings_(findings), result_(result) {}

  /// Each of the recent `failures` reduces the bytes in flight, in case they were the cause.
  Status run(int failures) {
    {
      const Progress progress("checking the target");
      ONCELOG_TRY(connect(SendWindow::kBytesMax >> (3 * failures)));
      ONCELOG_TRY(check_target());
    }
    if (options_.dry_run) {
      note_dry_run_limits();
      return {};
    }
    ONCELOG_TRY(create_topics());
    ONCELOG_TRY(protect_records());
    ONCELOG_TRY(timed(result_.copy_ms, [&] { return copy(); }));
    Groups groups = plan_.groups_to_set(source_);
    ONCELOG_TRY(timed(result_.compare_ms, [&] { return compare(groups); }));
    const Progress progress("setting group offsets");
    for (const auto& [group, offsets] : groups)
      ONCELOG_TRY(clients_.groups().commit(group, offsets));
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
    for (PlannedTopic& topic : plan_.topics) {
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

  Status connect(std::int64_t window_bytes_max) {
    ONCELOG_TRY_ASSIGN(admin_, Client::open(RD_KAFKA_PRODUCER, options_.connection, {}));
    ONCELOG_TRY_ASSIGN(plan_, describe_target(*admin_, source_, options_));
    ONCELOG_TRY(clients_.connect(batch_bytes_for(plan_), window_bytes_max, findings_));
    ONCELOG_TRY(wait_until_settled(clients_, plan_));
    for (PlannedTopic& topic : plan_.topics)
      topic.add_missing_retention(plan_.limits.topic_defaults);
    return {};
  }

  Status check_target() {
    const TimestampMs now = io_.clock().wall_ms();
    check_names(plan_, findings_);
    for (PlannedTopic& topic : plan_.topics) {
      ONCELOG_TRY(check_limits(topic, plan_.limits, options_, now, findings_));
      ONCELOG_TRY(check_permissions(*admin_, clients_.groups(), topic, options_, now, findings_));
      if (topic.existing_partitions > 0) ONCELOG_TRY(check_contents(clients_, topic, findings_));
    }
    remaining_records_ = 0;
    for (const PlannedPartition* const partition : in_phase(Phase::kCopying))
      remaining_records_ += partition->log->committed.records - partition->progress.records;
    ONCELOG_TRY(
        check_groups(clients_.groups(), plan_.groups_to_set(source_), plan_.limits, findings_));
    note_transactions(plan_, findings_);
    return findings_.verdict();
  }

  void note_dry_run_limits() {
    if (!plan_.limits.offset_metadata_bytes) {
      findings_.note_once(
          "the brokers' configuration cannot be read, so their limits may refuse the migration "
          "later; grant DescribeConfigs on the cluster to check them now");
    }
    std::vector<TopicPartition> split;
    for (const PlannedPartition* const partition : in_phase(Phase::kCopying)) {
      const RecordStatistics& total = partition->log->committed;
      if (!partition->progress.transactional || total.records == partition->progress.records)
        continue;
      if (partition->has_markers || total.bytes > options_.transaction_bytes.value_or(INT64_MAX))
        split.push_back(partition->log->name);
    }
    note_markers(split, findings_);
  }

  Status create_topics() {
    if (!in_phase(Phase::kCopying).empty()) {
      Status made = io_.files().make_directory(options_.offset_map);
      if (!made.ok() && made.error().code != ErrorCode::kAlreadyExists) return made;
    }
    const Progress progress("creating topics");
    const std::int64_t batch_bytes = batch_bytes_for(plan_);
    for (PlannedTopic& topic : plan_.topics) {
      if (topic.existing_partitions > 0) continue;
      ONCELOG_TRY(create_topic(*admin_, topic.creation(options_), false));
      topic.existing_partitions = topic.source->partitions;
      ONCELOG_TRY(retry_while_busy(admin_->timeout_ms(), [&]() -> Status {
        ONCELOG_TRY_ASSIGN(topic.config, describe_topic(*admin_, topic.source->name));
        return {};
      }));
      ONCELOG_TRY(check_limits(topic, plan_.limits, options_, io_.clock().wall_ms(), findings_));
      // These wait for the leaders.
      for (const PlannedPartition& partition : topic.partitions)
        ONCELOG_TRY(clients_.reader_of(partition).range_of(partition.log->name));
    }
    ONCELOG_TRY(findings_.verdict());
    if (batch_bytes_for(plan_) < batch_bytes)
      return make_error(ErrorCode::kBusy, "the new topics need smaller batches");
    return {};
  }

  /// Commits the original settings before overriding them, so that any later run can restore them.
  /// Without transactions, a partition also needs stored progress before its first record.
  Status protect_records() {
    std::map<std::string, Properties> changes;
    for (PlannedTopic& topic : plan_.topics) {
      if (!topic.has_phase(Phase::kCopying)) continue;
      const Properties& overrides = changes[topic.source->name] =
          topic.protection(io_.clock().wall_ms());
      const Properties restore = topic.settings_to_restore(overrides);
      for (PlannedPartition& partition : topic.partitions) {
        if (partition.progress.phase != Phase::kCopying) continue;
        if (overrides.empty() && partition.progress.transactional) continue;
        partition.progress.restore = restore;
        ONCELOG_TRY(clients_.select(partition));
      }
    }
    ONCELOG_TRY(clients_.commit());
    for (const auto& [topic, overrides] : changes)
      ONCELOG_TRY(alter_topic(*admin_, topic, overrides));
    return {};
  }

  Status copy() {
    Progress progress("copying", unverified().bytes);
    for (PlannedTopic& topic : plan_.topics) {
      for (PlannedPartition& partition : topic.partitions) {
        if (partition.progress.phase == Phase::kCopying)
          ONCELOG_TRY(copy_log(partition, topic.compression, progress));
      }
    }
    return clients_.commit();
  }

  Status copy_log(PlannedPartition& partition, Compression compression, Progress& progress) {
    const RecordStatistics& total = partition.log->committed;
    if (total.records > 0)
      progress.advance(total.bytes / total.records * partition.progress.records);
    if (partition.progress.records == total.records) return {};
    CommittedRecords records(*partition.log, partition.progress.source_end);
    ONCELOG_TRY(clients_.select(partition, partition.has_markers));
    while (true) {
      ONCELOG_TRY_ASSIGN(const RecordView* const record, records.next());
      if (record == nullptr) return {};
      ONCELOG_TRY(clients_.send(*record, compression));
      progress.advance(record_bytes(*record));
    }
  }

  /// Translates the offsets in `groups`.
  Status compare(Groups& groups) {
    Progress progress("comparing", unverified().bytes);
    const auto partitions = in_phase(Phase::kCopying);
    if (partitions.empty()) return {};
    result_.compared = true;
    std::map<TopicPartition, std::vector<Offset*>> positions;
    for (auto& group : groups) {
      for (auto& [name, committed] : group.second)
        positions[name].push_back(&committed.offset);
    }
    std::vector<TopicPartition> split;
    for (const PlannedPartition* const partition : partitions) {
      const SourceLog& log = *partition->log;
      const std::string unfinished =
          text("{}/{}", options_.offset_map, map_file_name(log.name, false));
      ONCELOG_TRY_ASSIGN(OffsetMap map, OffsetMap::create(io_.files(), unfinished,
                                                          std::move(positions[log.name])));
      ONCELOG_TRY_ASSIGN(const bool has_markers, read_back(clients_.reader_of(*partition), log,
                                                           partition->progress, map, progress));
      if (has_markers) split.push_back(log.name);
      ONCELOG_TRY(io_.files().rename(
          unfinished, text("{}/{}", options_.offset_map, map_file_name(log.name, true))));
    }
    note_markers(split, findings_);
    return io_.files().sync_directory(options_.offset_map);
  }

  /// Restored settings allow compaction, after which the comparison could not be repeated.
  Status finish() {
    ONCELOG_TRY(advance(Phase::kCopying));
    for (const PlannedTopic& topic : plan_.topics)
      ONCELOG_TRY(alter_topic(*admin_, topic.source->name, topic.settings_to_restore()));
    return advance(Phase::kVerified);
  }

  Status advance(Phase from) {
    for (PlannedPartition* const partition : in_phase(from)) {
      PartitionProgress& progress = partition->progress;
      if (from == Phase::kVerified) progress.restore.clear();
      progress.groups_fingerprint = partition->groups_fingerprint;
      progress.phase = progress.restore.empty() ? Phase::kDone : Phase::kVerified;
      ONCELOG_TRY(clients_.select(*partition));
    }
    return clients_.commit();
  }

  Io& io_;
  const Source& source_;
  const TargetOptions& options_;
  Findings& findings_;
  MigrationResult& result_;
  std::int64_t remaining_records_ = -1;
  TargetPlan plan_;
  std::optional<Client> admin_;
  TargetClients clients_{options_, plan_};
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
    Status status = attempt.run(failures - 1);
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
