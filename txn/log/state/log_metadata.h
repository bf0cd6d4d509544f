// The identity and configuration of a log, and its leader epochs.
//
// THREADS  any thread reads; only the shard's driver writes.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/recovery_report.h"
#include "oncelog/types.h"

#include "index/leader_epoch_cache.h"
#include "index/text_files.h"
#include "storage/base/thread_annotations.h"
#include "txn/log/settings/settings_rules.h"
#include "txn/log/state/hot_state.h"

namespace oncelog {

class LogMetadata {
 public:
  LogMetadata(HotState& hot, TopicPartition name, std::string directory, const LogOptions& options,
              SettingsUser user);

  // ---- any thread
  const TopicPartition& name() const { return name_; }
  /// The string stays valid as long as this object, also after the log has moved.
  const std::string& directory() const { return *directory_.load(std::memory_order_acquire); }
  const RecoveryReport& report() const { return report_; }
  std::string topic_id() const { return topic_id_ ? to_string(*topic_id_) : std::string(); }
  LogOptions copy_options() const ONCELOG_EXCLUDES(mutex_);
  LeaderEpochCache copy_epochs() const ONCELOG_EXCLUDES(mutex_);

  // ---- driver. It is the only writer, so it reads without the lock.
  const LogOptions& options() const ONCELOG_THREAD_ANNOTATION(no_thread_safety_analysis) {
    return options_;
  }
  const LeaderEpochCache& epochs() const ONCELOG_THREAD_ANNOTATION(no_thread_safety_analysis) {
    return epochs_;
  }
  LeaderEpoch latest_epoch() const { return hot_.latest_epoch; }
  void set_options(const LogOptions& options) ONCELOG_EXCLUDES(mutex_);
  /// Turns transaction verification on, whatever later options say.
  void require_verification() ONCELOG_EXCLUDES(mutex_);
  void set_epochs(const LeaderEpochCache& epochs) ONCELOG_EXCLUDES(mutex_);
  void set_directory(std::string directory);
  /// REQUIRES: no other thread can reach the log yet.
  void set_recovered(RecoveryReport report, const std::optional<Uuid>& topic_id);

 private:
  HotState& hot_;
  const SettingsUser user_;
  mutable Mutex mutex_;
  LeaderEpochCache epochs_ ONCELOG_GUARDED_BY(mutex_);
  LogOptions options_ ONCELOG_GUARDED_BY(mutex_);
  bool must_verify_ ONCELOG_GUARDED_BY(mutex_) = false;

  const TopicPartition name_;
  std::vector<std::unique_ptr<const std::string>> directories_;  // current and former
  std::atomic<const std::string*> directory_{nullptr};
  RecoveryReport report_;
  std::optional<Uuid> topic_id_;
};

}  // namespace oncelog
