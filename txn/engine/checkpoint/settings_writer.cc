// Replaces a log's settings file on the executor.
#include "txn/engine/checkpoint/settings_writer.h"

#include <optional>
#include <utility>

#include "txn/engine/state/settings_file.h"

namespace oncelog {

std::string describe_unstored_settings(const Error& cause) {
  return "the settings are in effect, but could not be stored; set them again when there is "
         "space: " +
         to_string(cause);
}

SettingsWriter::SettingsWriter(const LogContext& log)
    : env_(log.env), metadata_(log.metadata), lifecycle_(log.lifecycle), tasks_(log.tasks) {}

Task<Status> SettingsWriter::save(const LogOptions& options, bool changes_tiering) {
  ONCELOG_CO_TRY(lifecycle_.check_open());
  if (lifecycle_.read_only()) co_return Status();
  const std::string& directory = metadata_.directory();
  const std::vector<std::byte> bytes = encode_settings(options);
  bool may_skip = !has_failed_;
  const auto plan = [&] {
    if (std::exchange(may_skip, false)) {
      const Result<std::optional<LogOptions>> stored = load_settings(*env_.files, directory);
      if (stored.ok() && *stored && encode_settings(**stored) == bytes)
        return FileUpdate{directory};
    }
    return FileUpdate{directory, {{FileChange{std::string(kSettingsFile), bytes}}}};
  };
  const Status saved = co_await completion([&](const Done& done) { tasks_.save(plan, done); });
  has_failed_ = !saved.ok();
  if (saved.ok() || saved.error().code != ErrorCode::kDiskFull || changes_tiering) co_return saved;
  env_.notify(StoreEvent::Kind::kWarning, metadata_.name(),
              describe_unstored_settings(saved.error()));
  co_return Status();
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
