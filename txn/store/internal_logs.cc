// Opening the logs of internal topics.
#include "txn/store/internal_logs.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "txn/shard/shard_calls.h"
namespace oncelog {
namespace {

constexpr std::int64_t kSegmentBytes = 100 << 20;

/// Compacted and uncompressed, as in Kafka. A record is acknowledged only when it is durable.
Result<LogOptions> internal_log_options(std::string_view topic,
                                        const std::map<std::string, std::string>& config) {
  LogOptions options;
  options.segment_bytes = kSegmentBytes;
  options.cleanup_delete = false;
  options.cleanup_compact = true;
  options.compression = Codec::kNone;
  // The store's own readers catch up before a pass, so they cannot miss a tombstone or a marker.
  options.delete_retention_ms = 0;
  options.file_delete_delay_ms = 0;
  if (Status applied = apply_config(options, config); !applied.ok())
    return std::move(applied).error().at(std::string(topic));
  if (!options.cleanup_delete && options.compression == Codec::kNone) return options;
  return make_error(ErrorCode::kInvalidArgument,
                    "log_config cannot change cleanup.policy or compression.type")
      .at(std::string(topic));
}

/// A coordinator without replication would commit records that no follower has.
Status check_not_replicated(const LogCore& log) {
  if (!log.embedder_sets_high_watermark()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "the application sets the high watermark of " + to_string(log.name()) +
                        ", but its coordinator is not replicated; set the offset store's option "
                        "`replication` and the transaction coordinator's option `cluster`, or open "
                        "the log without Visibility::kEmbedder")
      .at(log.directory());
}

Status set_internal_options(LogCore& log, LogOptions options) {
  options.segment_index_bytes = log.options().segment_index_bytes;
  Status allowed;
  const Status set = wait_for_status(log.route(), [&](const Done& done) {
    allowed = check_not_replicated(log);
    allowed.ok() ? log.change_settings(settings_replaced_by(options), done) : done({});
  });
  ONCELOG_TRY(allowed);
  if (!set.ok()) static_cast<void>(log.close_and_wait());  // the failure was already reported
  return {};
}

Status open_all(StoreCore& store, const std::vector<TopicPartition>& names,
                const LogOptions& options) {
  std::vector<TopicPartition> to_open;
  for (const TopicPartition& name : names) {
    if (const StoreCore::Presence found = store.find_unborrowed(name); found.open != nullptr) {
      ONCELOG_TRY(set_internal_options(*found.open, options));
    }
    if (store.find_unborrowed(name).open == nullptr) to_open.push_back(name);
  }
  const auto options_of = [&options](const TopicPartition&) { return options; };
  for (OpenOutcome& outcome : store.open_logs(to_open, options_of)) {
    if (!outcome.log.ok()) return std::move(outcome.log).error();
  }
  return {};
}

}  // namespace

Status check_internal_partitions(std::string_view option, std::int32_t partitions) {
  if (partitions == kPartitionsFromDirectory) return {};
  if (partitions >= 1 && partitions <= kInternalPartitionsMax) return {};
  return make_error(ErrorCode::kInvalidArgument, std::string(option) + " must be in 1.." +
                                                     std::to_string(kInternalPartitionsMax) +
                                                     ", got " + std::to_string(partitions));
}

std::int32_t stored_partition_count(const std::vector<LogSummary>& logs, std::string_view topic,
                                    std::int32_t fallback) {
  std::int32_t present = 0;
  std::int32_t end = 0;
  for (const LogSummary& log : logs) {
    // `open_internal_logs` reports partitions past the limit.
    if (log.name.topic != topic || log.name.partition >= kInternalPartitionsMax) continue;
    ++present;
    end = std::max(end, log.name.partition + 1);
  }
  return present > 0 && present == end ? end : std::max(end, fallback);
}

std::int32_t resolve_partition_count(const Store& store, std::string_view topic,
                                     std::int32_t requested) {
  if (requested != kPartitionsFromDirectory) return requested;
  std::vector<LogSummary> logs = store.logs();
  for (const TopicPartition& name : StoreCore::of(store)->lost_logs())
    logs.push_back({name, {}});
  const std::int32_t stored = stored_partition_count(logs, topic, kDefaultInternalPartitions);
  const bool is_new = std::ranges::none_of(
      logs, [topic](const LogSummary& log) { return log.name.topic == topic; });
  if (!StoreCore::of(store)->has_unavailable_directory()) return is_new ? 1 : stored;
  // The highest partitions may be stored there. No log can be created meanwhile.
  return std::max(stored, kDefaultInternalPartitions);
}

Status open_internal_logs(StoreCore& store, std::string_view topic, std::int32_t partitions,
                          const std::map<std::string, std::string>& config,
                          const std::function<Status(const std::shared_ptr<LogCore>&)>& load) {
  ONCELOG_TRY_ASSIGN(const LogOptions options, internal_log_options(topic, config));
  std::vector<TopicPartition> present;
  std::vector<TopicPartition> missing;
  for (const LogSummary& log : store.logs()) {
    if (log.name.topic != topic || log.name.partition < partitions) continue;
    return make_error(ErrorCode::kInvalidArgument, std::string(topic) + " has more than " +
                                                       std::to_string(partitions) + " partitions")
        .at(log.directory);
  }
  for (std::int32_t partition = 0; partition < partitions; ++partition) {
    TopicPartition name{std::string(topic), partition};
    (store.find(name).exists ? present : missing).push_back(std::move(name));
  }
  std::vector<std::shared_ptr<LogCore>> loaded;
  for (const std::vector<TopicPartition>& names : {present, missing}) {
    ONCELOG_TRY(open_all(store, names, options));
    for (const TopicPartition& name : names) {
      const std::shared_ptr<LogCore> log = store.find(name).open;
      if (log == nullptr) return make_error(ErrorCode::kNotOpen, "the store was closed");
      // A coordinator that was closed may have left records that readers cannot see yet.
      const auto make_durable = [&log](const Done& done) { log->make_durable(done); };
      if (store.uses_journal()) ONCELOG_TRY(wait_for_status(log->route(), make_durable));
      ONCELOG_TRY(load(log));
      loaded.push_back(log);
    }
  }
  for (const std::shared_ptr<LogCore>& log : loaded) {
    log->shrinker().keep_small();
    log->set_internal_partitions(partitions);
  }
  return {};
}

}  // namespace oncelog
