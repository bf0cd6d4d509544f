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

void SettingsWriter::save(const LogOptions& options, Done done) {
  requests_.push_back({options, std::move(done)});
  if (requests_.size() == 1) start_next();
}

void SettingsWriter::start_next() {
  if (const Status open = lifecycle_.check_open(); !open.ok() || lifecycle_.read_only())
    return finish(open);
  // A move waits for running tasks, and then changes the directory.
  if (lifecycle_.is(LogPhase::kReloading)) return lifecycle_.defer([this] { start_next(); });
  tasks_.save(
      [&files = *env_.files, directory = metadata_.directory(),
       bytes = encode_settings(requests_.front().options), may_skip = !has_failed_]() mutable {
        if (std::exchange(may_skip, false)) {
          const Result<std::optional<LogOptions>> stored = load_settings(files, directory);
          if (stored.ok() && *stored && encode_settings(**stored) == bytes)
            return FileUpdate{directory};
        }
        return FileUpdate{directory, {{FileChange{std::string(kSettingsFile), bytes}}}};
      },
      [this](const Status& status) {
        has_failed_ = !status.ok();
        const bool changes_tiering = requests_.front().options.remote_storage_enable !=
                                     metadata_.options().remote_storage_enable;
        if (status.ok() || status.error().code != ErrorCode::kDiskFull || changes_tiering)
          return finish(status);
        env_.notify(StoreEvent::Kind::kWarning, metadata_.name(),
                    describe_unstored_settings(status.error()));
        finish({});
      });
}

void SettingsWriter::finish(const Status& status) {
  requests_.front().done(status);  // still queued, so that a call from `done` waits for its turn
  requests_.pop_front();
  if (!requests_.empty()) start_next();
}

}  // namespace oncelog
