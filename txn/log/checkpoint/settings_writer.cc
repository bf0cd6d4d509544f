// Replaces a log's settings file on the executor.
#include "txn/log/checkpoint/settings_writer.h"

#include <optional>
#include <utility>

#include "txn/log/settings/settings_file.h"
#include "txn/log/settings/settings_rules.h"

namespace oncelog {

std::string describe_unstored_settings(const Error& cause) {
  return "the settings are in effect, but could not be stored; that is retried: " +
         to_string(cause);
}

SettingsWriter::SettingsWriter(const LogContext& log)
    : env_(log.env), metadata_(log.metadata), lifecycle_(log.lifecycle), tasks_(log.tasks) {}

LogSettings SettingsWriter::get() const {
  const MutexLock lock(mutex_);
  return current_;
}

std::string SettingsWriter::user_data() const {
  const MutexLock lock(mutex_);
  return current_.options.user_data;
}

void SettingsWriter::set(const LogSettings& settings) {
  const MutexLock lock(mutex_);
  current_ = settings;
}

void SettingsWriter::save_later() {
  constexpr std::int64_t kIntervalNs = 5'000'000'000;
  has_failed_ = true;
  retry_ns_ = env_.clock->monotonic_ns() + kIntervalNs;
}

Task<Status> SettingsWriter::write(const LogSettings& settings, LogOptions& stored) {
  const std::string& directory = metadata_.directory();
  const std::vector<std::byte> bytes = encode_settings(settings.options, settings.origin, listed_);
  const bool may_skip = !has_failed_;
  bool is_first = true;
  const auto plan = [&] {
    if (std::exchange(is_first, false)) {
      const auto read = read_log_settings(*env_.files, directory);
      if (read.ok() && *read) {
        stored = options_in_force(**read, env_.settings_user);
        stored.user_data = (*read)->options.user_data;
        if (may_skip && are_same_settings(**read, settings)) return FileUpdate{directory};
      }
    }
    return FileUpdate{directory, {{FileChange{std::string(kSettingsFile), bytes}}}};
  };
  const Status saved = co_await completion([&](const Done& done) { tasks_.save(plan, done); });
  has_failed_ = !saved.ok();
  if (saved.ok()) retry_ns_ = kNoDeadline;
  co_return saved;
}

Task<Status> SettingsWriter::save(const LogSettings& settings, bool changes_tiering) {
  ONCELOG_CO_TRY(lifecycle_.check_open());
  const LogOptions before = get().options;
  LogOptions stored = before;
  const Status saved = co_await write(settings, stored);
  if (saved.ok() || saved.error().code != ErrorCode::kDiskFull || changes_tiering ||
      must_be_stored(settings.options, before) || must_be_stored(settings.options, stored))
    co_return saved;
  save_later();
  env_.notify(StoreEvent::Kind::kWarning, metadata_.name(),
              describe_unstored_settings(saved.error()));
  co_return Status();
}

Task<Status> SettingsWriter::save_again() {
  const LogSettings settings = get();
  LogOptions stored;
  co_return co_await write(settings, stored);
}

Task<bool> SettingsWriter::are_stored_as_tiered() {
  bool is_tiered = false;
  const Status read = co_await tasks_.on_executor([&] {
    const auto stored = load_settings(*env_.files, metadata_.directory());
    is_tiered = stored.ok() && *stored && (*stored)->remote_storage_enable;
    return stored.status();
  });
  co_return read.ok() && is_tiered;
}

}  // namespace oncelog
