// Log metadata: locked access to options and leader epochs.
#include "txn/log/state/log_metadata.h"

#include <utility>

namespace oncelog {

LogMetadata::LogMetadata(TopicPartition name, std::string directory, const LogOptions& options)
    : options_(options), name_(std::move(name)) {
  set_directory(std::move(directory));
}

LogOptions LogMetadata::copy_options() const {
  const MutexLock lock(mutex_);
  return options_;
}

ValidationRules LogMetadata::validation_rules() const {
  const MutexLock lock(mutex_);
  return {.message_bytes_max = options_.message_bytes_max,
          .segment_bytes_max = options_.segment_bytes,
          .compacted = options_.cleanup_compact,
          .target_codec = options_.compression,
          .compression_level = options_.compression_level,
          .timestamp_type = options_.timestamp_type,
          .timestamp_before_max_ms = options_.timestamp_before_max_ms,
          .timestamp_after_max_ms = options_.timestamp_after_max_ms,
          .limits = {.batch_bytes_max = options_.decompressed_bytes_max},
          .hashes_content = options_.duplicate_search};
}

LeaderEpochCache LogMetadata::copy_epochs() const {
  const MutexLock lock(mutex_);
  return epochs_;
}

void LogMetadata::set_options(const LogOptions& options) {
  const MutexLock lock(mutex_);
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
  latest_epoch_ = latest ? latest->epoch : kNoLeaderEpoch;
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
