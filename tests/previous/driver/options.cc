// Reads the fields of each struct.
#include "tests/previous/driver/options.h"

#include "tests/previous/driver/upgrade.h"

namespace oncelog::driver {

void read_fields(Step& step, AppendOptions& options) {
  step.read("origin", options.origin);
  step.read("durability", options.durability);
  step.read("leader_epoch", options.leader_epoch);
  step.read("transaction_version", options.transaction_version);
  step.read("validate_in_background", options.validate_in_background);
}

void read_fields(Step& step, ConsumerOptions& options) {
  step.read("isolation", options.isolation);
  step.read("group", options.group);
  step.read("reset", options.reset);
  step.read("bytes_max", options.bytes_max);
  step.read("fail_on_data_loss", options.fail_on_data_loss);
  step.read("records_max", options.records_max);
  step.read("memory_bytes_max", options.memory_bytes_max);
}

void read_fields(Step& step, CoordinatorOptions& options) {
  step.read("coordinator.partitions", options.partitions);
  step.read("coordinator.offsets_partitions", options.offsets_partitions);
  step.read("coordinator.timeout_max_ms", options.timeout_max_ms);
  step.read("coordinator.id_expiration_ms", options.id_expiration_ms);
  step.read("coordinator.resume_after_timeout", options.resume_after_timeout);
  step.read("coordinator.absent_partitions", options.absent_partitions);
  step.read("coordinator.log_config", options.log_config);
}

void read_fields(Step& step, FetchRequest& options) {
  step.read("bytes_max", options.bytes_max);
  step.read("at_least_one", options.at_least_one);
  step.read("isolation", options.isolation);
  step.read("verdicts", options.verdicts);
  step.read("verify_crc", options.verify_crc);
  step.read("file_ranges_only", options.file_ranges_only);
  step.read("range_check", options.range_check);
  step.read("verify_epochs", options.verify_epochs);
  step.read("convert_legacy", options.convert_legacy);
}

void read_fields(Step& step, GroupMember& options) {
  step.read("id", options.id);
  step.read("instance_id", options.instance_id);
  step.read("client_id", options.client_id);
  step.read("client_host", options.client_host);
  step.read("rebalance_timeout_ms", options.rebalance_timeout_ms);
  step.read("session_timeout_ms", options.session_timeout_ms);
  step.read("subscription", options.subscription);
  step.read("assignment", options.assignment);
}

void read_fields(Step& step, GroupMetadata& options) {
  step.read("group", options.group);
  step.read("protocol_type", options.protocol_type);
  step.read("generation", options.generation);
  step.read("protocol", options.protocol);
  step.read("leader", options.leader);
  step.read("state_ms", options.state_ms);
}

void read_fields(Step& step, LogOptions& options) {
  step.read("segment_bytes", options.segment_bytes);
  step.read("segment_ms", options.segment_ms);
  step.read("segment_jitter_ms", options.segment_jitter_ms);
  step.read("segment_index_bytes", options.segment_index_bytes);
  step.read("index_interval_bytes", options.index_interval_bytes);
  step.read("message_bytes_max", options.message_bytes_max);
  step.read("flush_messages", options.flush_messages);
  step.read("flush_ms", options.flush_ms);
  step.read("retention_ms", options.retention_ms);
  step.read("retention_bytes", options.retention_bytes);
  step.read("file_delete_delay_ms", options.file_delete_delay_ms);
  step.read("cleanup_delete", options.cleanup_delete);
  step.read("cleanup_compact", options.cleanup_compact);
  step.read("compression", options.compression);
  step.read("compression_level", options.compression_level);
  step.read("timestamp_type", options.timestamp_type);
  step.read("timestamp_before_max_ms", options.timestamp_before_max_ms);
  step.read("timestamp_after_max_ms", options.timestamp_after_max_ms);
  step.read("producer_expiration_ms", options.producer_expiration_ms);
  step.read("producers_max", options.producers_max);
  step.read("txn_verification", options.txn_verification);
  step.read("min_cleanable_dirty_ratio", options.min_cleanable_dirty_ratio);
  step.read("min_compaction_lag_ms", options.min_compaction_lag_ms);
  step.read("max_compaction_lag_ms", options.max_compaction_lag_ms);
  step.read("delete_retention_ms", options.delete_retention_ms);
  step.read("cleaner_memory_bytes_max", options.cleaner_memory_bytes_max);
  step.read("cleaner_bytes_per_second_max", options.cleaner_bytes_per_second_max);
  step.read("durability", options.durability);
  step.read("visibility", options.visibility);
  step.read("on_damage", options.on_damage);
  step.read("on_holed_tail", options.on_holed_tail);
  step.read("unsynced_bytes_max", options.unsynced_bytes_max);
  step.read("zero_ahead_commits", options.zero_ahead_commits);
  step.read("queue_bytes_max", options.queue_bytes_max);
  step.read("decompressed_bytes_max", options.decompressed_bytes_max);
  step.read("sole_writer", options.sole_writer);
  step.read("duplicate_search", options.duplicate_search);
  step.read("remote_storage_enable", options.remote_storage_enable);
  step.read("local_retention_ms", options.local_retention_ms);
  step.read("local_retention_bytes", options.local_retention_bytes);
  step.read("remote_copy_disable", options.remote_copy_disable);
  step.read("remote_delete_on_disable", options.remote_delete_on_disable);
}

void read_fields(Step& step, OffsetStoreOptions& options) {
  step.read("offsets.partitions", options.partitions);
  step.read("offsets.metadata_bytes_max", options.metadata_bytes_max);
  step.read("offsets.retention_ms", options.retention_ms);
  step.read("offsets.log_config", options.log_config);
  upgrade(options);
}

void read_fields(Step& step, OpenLogOptions& options) {
  step.read("durability", options.durability);
  step.read("visibility", options.visibility);
  step.read("on_damage", options.on_damage);
  step.read("on_holed_tail", options.on_holed_tail);
  step.read("txn_verification", options.txn_verification);
  options.config = upgraded(step.get<Config>("config"));
  step.read("sole_writer", options.sole_writer);
  step.read("duplicate_search", options.duplicate_search);
}

void read_fields(Step& step, ProducerOptions& options) {
  step.read("transactional_id", options.transactional_id);
  step.read("transaction_timeout_ms", options.transaction_timeout_ms);
  step.read("batch_bytes", options.batch_bytes);
  step.read("linger_ms", options.linger_ms);
  step.read("codec", options.codec);
  step.read("retry_ms", options.retry_ms);
  step.read("delivery_timeout_ms", options.delivery_timeout_ms);
  step.read("defer_sync", options.defer_sync);
  step.read("two_phase", options.two_phase);
  step.read("keep_prepared", options.keep_prepared);
}

void read_fields(Step& step, RecordBatchOptions& options) {
  step.read("batch.producer.id", options.producer.id);
  step.read("batch.producer.epoch", options.producer.epoch);
  step.read("batch.transactional", options.transactional);
  step.read("batch.codec", options.codec);
  step.read("batch.compression_level", options.compression_level);
  step.read("batch.leader_epoch", options.leader_epoch);
  step.read("batch.timestamp_type", options.timestamp_type);
}

void read_fields(Step& step, RemoteOptions& options) {
  step.read("remote.cache_bytes", options.cache_bytes);
  step.read("remote.copier_threads", options.copier_threads);
  step.read("remote.reader_threads", options.reader_threads);
  step.read("remote.interval_ms", options.interval_ms);
  step.read("remote.block_bytes", options.block_bytes);
  step.read("remote.upload_wait_ms_max", options.upload_wait_ms_max);
}

void read_fields(Step& step, StoreOptions& options) {
  step.read("data_dirs", options.data_dirs);
  step.read("background", options.background);
  step.read("retention_interval_ms", options.retention_interval_ms);
  step.read("producer_expiry_interval_ms", options.producer_expiry_interval_ms);
  step.read("compaction_interval_ms", options.compaction_interval_ms);
  step.read("open_files_max", options.open_files_max);
  step.read("recovery_threads", options.recovery_threads);
  step.read("broker_epoch", options.broker_epoch);
  step.read("cluster_id", options.cluster_id);
  step.read("node_id", options.node_id);
  step.read("commit", options.commit);
  step.read("journal_bytes_max", options.journal_bytes_max);
  step.read("reserve_bytes", options.reserve_bytes);
  step.read("maintenance", options.maintenance);
  step.read("shards_per_directory", options.shards_per_directory);
  step.read("journal_memory_bytes", options.journal_memory_bytes);
  step.read("must_exist", options.must_exist);
  step.read("verify_identity", options.verify_identity);
  step.read("sets_aside_corrupt_journal", options.sets_aside_corrupt_journal);
  step.read("queue_memory_bytes", options.queue_memory_bytes);
  step.read("index_memory_bytes", options.index_memory_bytes);
  step.read("close_maintenance_ms", options.close_maintenance_ms);
  upgrade(options);
}

void read_fields(Step& step, SubscribeOptions& options) {
  step.read("isolation", options.isolation);
  step.read("group", options.group);
  step.read("reset", options.reset);
  step.read("bytes_max", options.bytes_max);
  step.read("fail_on_data_loss", options.fail_on_data_loss);
  step.read("records_max", options.records_max);
  step.read("memory_bytes_max", options.memory_bytes_max);
}

std::vector<GroupOffset> group_offsets_of(Process& process, Step& step) {
  const TopicPartition partition = step.partition();
  std::vector<GroupOffset> offsets{{partition, process.offset(step, partition)}};
  if (step.flag("positions")) offsets = process.reader(step).consumer->positions();
  if (offsets.empty()) throw Skipped();
  for (GroupOffset& offset : offsets) {
    step.read("leader_epoch", offset.leader_epoch);
    step.read("metadata", offset.metadata);
    step.read("pending", offset.pending);
    step.read("fingerprint", offset.fingerprint);
    step.read("topic_id", offset.topic_id);
    if (offset.topic_id == "own") offset.topic_id = process.log(step)->topic_id();
    offset.commit_ms = process.time(step, "commit_ms", offset.commit_ms);
    offset.expire_ms = process.time(step, "expire_ms", offset.expire_ms);
  }
  return offsets;
}

StepRecord::StepRecord(const Process& process, Step& step, TimestampMs default_timestamp)
    : timestamp_ms_(process.time(step, "timestamp_ms", default_timestamp)) {
  step.read("key", key_);
  step.read("value", value_);
  step.read("headers", headers_);
}

RecordInput StepRecord::input() const {
  RecordInput record{timestamp_ms_, key_, value_};
  for (const std::optional<std::string>& value : headers_)
    record.headers.push_back({"h", value});
  return record;
}

}  // namespace oncelog::driver
