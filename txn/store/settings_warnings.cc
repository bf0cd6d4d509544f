// The conditions and texts of the warnings.
#include "txn/store/settings_warnings.h"

#include <cstdint>
#include <string>

#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {
namespace {

/// Its coordinator chooses its settings.
bool has_internal_settings(const TopicPartition& name) {
  return name.topic == kOffsetsLogTopic || name.topic == kTransactionLogTopic;
}

}  // namespace

void warn_of_shorter_retention(const EventSink& events, const TopicPartition& name,
                               const LogOptions& stored, const LogOptions& given) {
  if (has_internal_settings(name)) return;
  std::string replaced;
  const auto add = [&](const std::string& setting) {
    replaced += (replaced.empty() ? "" : " and ") + setting + '=' +
                stored_config(stored).at(setting) + " with " + stored_config(given).at(setting);
  };
  const auto add_if_lower = [&](const char* setting, std::int64_t LogOptions::*limit) {
    if (given.*limit >= 0 && (stored.*limit < 0 || given.*limit < stored.*limit)) add(setting);
  };
  if (given.cleanup_delete) {
    if (!stored.cleanup_delete) add("cleanup.policy");
    add_if_lower("retention.ms", &LogOptions::retention_ms);
    add_if_lower("retention.bytes", &LogOptions::retention_bytes);
  }
  if (given.cleanup_compact) {
    add_if_lower("min.compaction.lag.ms", &LogOptions::min_compaction_lag_ms);
    add_if_lower("delete.retention.ms", &LogOptions::delete_retention_ms);
  }
  if (replaced.empty()) return;
  events.emit(StoreEvent::Kind::kWarning, name,
              "the given options replace the stored " + replaced +
                  ", so records can be deleted earlier; if that is unintended, a program "
                  "can change single settings with Store::open_log_with or Log::configure");
}

void SettingsWarnings::check_size_limit(const TopicPartition& name, const LogOptions& log) {
  if (!log.cleanup_delete || log.retention_bytes < 0 ||
      log.retention_bytes >= log.segment_bytes / 4)
    return;
  const std::string warning =
      "retention.bytes=" + std::to_string(log.retention_bytes) +
      " is far below segment.bytes=" + std::to_string(log.segment_bytes) +
      ", and the log can grow to their sum, because the size limit deletes only sealed "
      "segments; lower segment.bytes";
  {
    const MutexLock lock(mutex_);
    if (!reported_size_limits_.insert(name.topic + ' ' + warning).second) return;
  }
  events_.emit(StoreEvent::Kind::kWarning, name, warning);
}

void SettingsWarnings::check(const TopicPartition& name, const LogOptions& before,
                             const LogOptions& log, SettingsUser user) {
  if (options_.maintenance || has_internal_settings(name)) return;
  warn_of_shorter_retention(events_, name, before, log);
  if (user == SettingsUser::kLibrary) check_size_limit(name, log);
}

}  // namespace oncelog
