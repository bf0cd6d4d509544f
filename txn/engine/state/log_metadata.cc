// Log metadata: locked access to options and leader epochs.
#include "txn/engine/state/log_metadata.h"

#include <utility>

namespace oncelog {

LogMetadata::LogMetadata(TopicPartition name, std::string directory, const LogOptions& options)
    : name_(std::move(name)), options_(options) {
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
