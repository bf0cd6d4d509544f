// Log metadata: locked access to options and leader epochs.
#include "txn/log/state/log_metadata.h"

#include <utility>

#include "txn/records/internal_records.h"

namespace oncelog {
namespace {

ValidationRules validation_rules_of(const LogOptions& options) {
  return {.message_bytes_max = options.message_bytes_max,
          .segment_bytes_max = options.segment_bytes,
          .compacted = options.cleanup_compact,
          .target_codec = options.compression,
          .compression_level = options.compression_level,
          .timestamp_type = options.timestamp_type,
          .timestamp_before_max_ms = options.timestamp_before_max_ms,
          .timestamp_after_max_ms = options.timestamp_after_max_ms,
          .limits = {.batch_bytes_max = options.decompressed_bytes_max},
          .hashes_content = options.duplicate_search};
}

}  // namespace

LogMetadata::LogMetadata(HotState& hot, TopicPartition name, std::string directory,
                         const LogOptions& options, SettingsUser user)
    : hot_(hot), user_(user), name_(std::move(name)) {
  hot_.is_internal_topic = is_internal_topic(name_.topic);
  set_options(options);
  set_directory(std::move(directory));
}

LogOptions LogMetadata::copy_options() const {
  const MutexLock lock(mutex_);
  return options_;
}

LeaderEpochCache LogMetadata::copy_epochs() const {
  const MutexLock lock(mutex_);
  return epochs_;
}

void LogMetadata::set_options(const LogOptions& options) {
  hot_.is_durable = options.durability == Durability::kDurable;
  hot_.shows_only_durable = options.effective_visibility() == Visibility::kDurable;
  hot_.roll = roll_rules(options, user_);
  hot_.index_interval_bytes = options.index_interval_bytes;
  hot_.flush_messages = options.flush_messages;
  const MutexLock lock(mutex_);
  const MutexLock validation_lock(hot_.validation_mutex);
  hot_.validation = validation_rules_of(options);
  options_ = options;
  options_.txn_verification = options.txn_verification || must_verify_;
}

void LogMetadata::require_verification() {
  const MutexLock lock(mutex_);
  must_verify_ = true;
  options_.txn_verification = true;
}

void LogMetadata::set_epochs(const LeaderEpochCache& epochs) {
  const MutexLock lock(mutex_);
  epochs_ = epochs;
  const std::optional<EpochEntry> latest = epochs.latest();
  hot_.latest_epoch = latest ? latest->epoch : kNoLeaderEpoch;
}

void LogMetadata::set_directory(std::string directory) {
  directories_.push_back(std::make_unique<const std::string>(std::move(directory)));
  directory_.store(directories_.back().get(), std::memory_order_release);
}

void LogMetadata::set_recovered(RecoveryReport report, const std::optional<Uuid>& topic_id) {
  report_ = std::move(report);
  topic_id_ = topic_id;
}

}  // namespace oncelog
