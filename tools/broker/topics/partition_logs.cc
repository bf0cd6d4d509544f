// Each operation runs as a batch, and then once more for each log whose tiering cannot change.
#include "tools/broker/topics/partition_logs.h"

#include <cstdint>
#include <optional>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/tiered_config.h"

namespace oncelog::tools::broker {
namespace {

std::vector<OpenOutcome> with_tiering_fallback(decltype(&open_logs_as) call, Store& store,
                                               const std::vector<LogWithOrigin>& logs) {
  std::vector<OpenOutcome> outcomes = call(store, logs);
  for (std::size_t i = 0; i < logs.size(); ++i) {
    OpenOutcome& outcome = outcomes.at(i);
    if (outcome.log.ok()) continue;
    LogWithOrigin again = logs[i];
    const auto fallback = tiering_fallback(outcome.name, again.log.options, outcome.log.error());
    if (!fallback) continue;
    again.log.options = *fallback;
    outcome = call(store, {again}).at(0);
  }
  return outcomes;
}

bool has_settings(const Log& log, const LogSettings& wanted) {
  LogSettings current = log_settings(log);
  if (wanted.origin.history.empty()) current.origin.history.clear();
  const auto values = stored_config(wanted.options);
  // A failed change leaves higher limits in force, or stops the syncs if it was one of tiering.
  return current.origin == wanted.origin && stored_config(current.options) == values &&
         stored_config(log.options()) == values && log.remote_state().last_sync.ok();
}

Status configure_log(Log& log, LogSettings wanted) {
  Status applied = set_log_settings(log, wanted);
  if (applied.ok()) return {};
  const auto fallback = tiering_fallback(log.name(), wanted.options, applied.error());
  if (!fallback) return applied;
  wanted.options = *fallback;
  return has_settings(log, wanted) ? Status() : set_log_settings(log, wanted);
}

}  // namespace

std::vector<OpenOutcome> open_partition_logs(Store& store, const std::vector<LogWithOrigin>& logs) {
  return with_tiering_fallback(open_logs_as, store, logs);
}

std::vector<OpenOutcome> create_partition_logs(Store& store,
                                               const std::vector<LogWithOrigin>& logs) {
  return with_tiering_fallback(create_logs_as, store, logs);
}

bool needs_later_release(const Error& error) {
  return error.code == ErrorCode::kUnsupportedFormat &&
         error.cause == Error::Cause::kUnknownVersion;
}

SettingsFailures configure_partition_logs(WantedSettings wanted) {
  for (auto& [log, settings] : wanted) {
    const LogOptions own = log->options();
    // An open log would refuse all the options if this one differed. It applies at the next start.
    settings.options.segment_index_bytes = own.segment_index_bytes;
    settings.options.user_data = own.user_data;  // not a setting of the topic, so not a difference
  }
  std::erase_if(wanted, [](const auto& one) { return has_settings(*one.first, one.second); });
  // Calls that run together share their flushes. Repeating one only waits for it, or retries it.
  for (std::size_t i = 1; i < wanted.size(); ++i)
    set_log_settings(*wanted[i].first, wanted[i].second, nullptr);
  SettingsFailures failures;
  for (const auto& [log, settings] : wanted) {
    if (has_settings(*log, settings)) continue;
    const Status applied = configure_log(*log, settings);
    if (applied.ok() || applied.error().code == ErrorCode::kNotOpen) continue;
    log_event(Level::kWarn, "config_not_applied", to_string(log->name()),
              to_string(applied.error()));
    failures.emplace(log->name(), applied.error());
  }
  return failures;
}

void SettingsRetry::add(const SettingsFailures& failures) {
  for (const auto& [name, error] : failures) {
    if (error.code == ErrorCode::kInvalidArgument || error.code == ErrorCode::kDamaged ||
        error.code == ErrorCode::kNotFound)
      continue;
    waiting_.insert(name);
    schedule();
  }
}

void SettingsRetry::schedule() {
  constexpr std::int64_t kIntervalMs = 5'000;
  if (!timer_.is_pending())
    timer_.start(kIntervalMs, [this] { repeat_(std::exchange(waiting_, {})); });
}

}  // namespace oncelog::tools::broker
