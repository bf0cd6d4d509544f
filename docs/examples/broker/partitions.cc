// Starts a broker, and applies the controller's decisions to its partitions.
#include <oncelog/bucket_history.h>

#include "broker.h"

namespace example {
namespace {

Status open_replicas(oncelog::Store& store, const std::map<std::string, TopicConfig>& topics) {
  std::map<TopicPartition, oncelog::LogOptions> options;
  for (const oncelog::LogSummary& log : store.logs()) {
    ONCELOG_TRY_ASSIGN(options[log.name], store.stored_options(log.name));
    options[log.name].visibility = oncelog::Visibility::kEmbedder;
    if (topics.contains(log.name.topic))
      ONCELOG_TRY(apply_config(options[log.name], topics.at(log.name.topic)));
  }
  // The store also asks about a log whose directory is missing, and omits it if it is a replica.
  const oncelog::LogOptions replica{.visibility = oncelog::Visibility::kEmbedder};
  const auto options_of = [&](const TopicPartition& name) {
    return options.contains(name) ? options.at(name) : replica;
  };
  for (const oncelog::OpenOutcome& opened : store.open_logs(options_of)) {
    ONCELOG_TRY_ASSIGN(const LogPtr log, opened.log);
    ONCELOG_TRY(log->resign_leadership());  // refuses producers until it is elected
  }
  return {};
}

void stop_coordinating(const Broker& broker, const TopicPartition& name) {
  if (name.topic == kOffsetsTopic) broker.offsets->unload(name.partition);
  if (name.topic == kTransactionsTopic) broker.coordinator->unload(name.partition);
}

/// Only an operator may replace committed records that differ from the bucket's.
Result<bool> differs_from_bucket(const Broker& broker, Log& log) {
  using oncelog::BucketHistory;
  ONCELOG_TRY(log.resign_leadership());
  Status synced = log.sync_remote();
  if (!synced.ok() && synced.error().code == oncelog::ErrorCode::kRemoteUnavailable)
    return std::move(synced).error();
  const BucketHistory history = bucket_history(*broker.store, log.name());
  return (history == BucketHistory::kForked || history == BucketHistory::kChanged) &&
         !log.remote_state().awaits_bucket;
}

}  // namespace

Result<Broker> start(const Settings& settings) {
  oncelog::StoreOptions options = oncelog::broker_preset(settings.data_dirs);
  options.cluster_id = settings.cluster_id;
  options.node_id = settings.node_id;
  options.verify_identity = true;  // refuses the disks of another node
  options.listener = settings.listener;
  options.remote.store = settings.bucket;  // null without tiered storage
  ONCELOG_TRY_ASSIGN(const auto store, oncelog::Store::open(options));
  ONCELOG_TRY(open_replicas(*store, settings.topics));

  // Both need the partition count of __consumer_offsets.
  const oncelog::OffsetStoreOptions replicated{
      .partitions = kInternalPartitions,
      .replication = oncelog::OffsetReplication{.timeout_ms = kRequestTimeoutMs}};
  const oncelog::CoordinatorOptions clustered{.offsets_partitions = kInternalPartitions,
                                              .cluster = settings.cluster};
  ONCELOG_TRY_ASSIGN(const auto offsets, oncelog::OffsetStore::open(store, replicated));
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     oncelog::TransactionCoordinator::open(store, clustered));
  return Broker{store, offsets, coordinator};
}

Status stop(const Broker& broker, std::int64_t broker_epoch) {
  Status coordinator_closed = broker.coordinator->close();
  ONCELOG_TRY(broker.store->close(broker_epoch));
  return coordinator_closed;
}

Result<LogPtr> create_replica(const Broker& broker, const TopicPartition& name,
                              const std::string& topic_id, const TopicConfig& config) {
  oncelog::NewLog wanted{.name = name, .topic_id = topic_id};
  wanted.options.visibility = oncelog::Visibility::kEmbedder;
  ONCELOG_TRY(apply_config(wanted.options, config));
  ONCELOG_TRY_ASSIGN(LogPtr log, broker.store->create_logs({wanted}).front().log);
  ONCELOG_TRY(log->resign_leadership());
  return log;
}

Status become_leader(const Broker& broker, Log& log, LeaderEpoch epoch, bool may_lack_records,
                     const Done& ready) {
  ONCELOG_TRY(log.integrity());  // followers would truncate what a corrupt leader has lost
  const oncelog::RemoteState remote = log.remote_state();
  bool needs_bucket =
      remote.manifest && (may_lack_records || remote.needs_restart || remote.awaits_bucket);
  if (needs_bucket) {
    ONCELOG_TRY_ASSIGN(const bool has_diverged, differs_from_bucket(broker, log));
    needs_bucket = !has_diverged;
  }
  ONCELOG_TRY(needs_bucket ? log.restart_from_remote(epoch) : log.assign_leader_epoch(epoch));

  const oncelog::LedPartition led{log.name().partition, kInternalPartitions, epoch};
  if (log.name().topic == kOffsetsTopic) {
    broker.offsets->load(led, ready);
  } else if (log.name().topic == kTransactionsTopic) {
    broker.coordinator->load(led, ready);
  } else {
    ready({});
  }
  return {};
}

Status become_follower(const Broker& broker, Log& log) {
  stop_coordinating(broker, log.name());
  Status resigned = log.resign_leadership();
  log.cancel_waits();  // so that waiting fetches find the new leader
  return resigned;
}

Status reconfigure(Log& log, const TopicConfig& changes) {
  return log.configure(changes);
}

Status enable_tiering(Log& log, std::int64_t local_bytes) {
  return reconfigure(log, {{"remote.storage.enable", "true"},
                           {"local.retention.bytes", std::to_string(local_bytes)}});
}

Status delete_replica(const Broker& broker, const TopicPartition& name) {
  stop_coordinating(broker, name);
  const Status deleted = broker.store->delete_log(name);
  return deleted.ok() || deleted.error().code == ErrorCode::kNotFound ? Status() : deleted;
}

Status delete_group_offsets(const Broker& broker, const std::string& topic) {
  return broker.offsets->remove_topic(topic).status();
}

Status delete_uploads(const Broker& broker, const TopicPartition& name,
                      const std::string& topic_id) {
  return broker.store->delete_remote({name, topic_id});
}

}  // namespace example
