// Which settings of a log were explicitly set, and which of two copies of them is newer. For a
// broker, which has defaults and a copy of its own; see
// docs/reference/configuration.md#stored-settings.
//
// THREADS  any thread. Calls that can fail block, unless they take a callback or only parse text.
//
// STABILITY  preview
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/log.h"
#include "oncelog/log_options.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

namespace oncelog {

/// One change of settings.
struct SettingsRevision {
  std::int64_t number = 0;
  std::string writer = {};  ///< lower-case letters: "library", "serve" or "controller"
  std::uint64_t id = 0;     ///< distinguishes the branches of a history that has forked
  friend bool operator==(const SettingsRevision&, const SettingsRevision&) = default;
};
/// The last 16 revisions and the last of each writer, ending with the current one. It is empty if
/// the settings file has no origin.
using SettingsHistory = std::vector<SettingsRevision>;

enum class SettingsOrder : std::uint8_t { kSame, kEarlier, kLater, kUnknown };

/// Whether `one` is earlier or later than `other`. kUnknown if they have forked or one is empty.
SettingsOrder compare_revisions(const SettingsHistory& one, const SettingsHistory& other);
/// `history` with one more revision. `seed` must differ between forks, as the time does.
SettingsHistory next_revision(SettingsHistory history, std::string_view writer,
                              std::string_view seed);
/// One word of letters, digits, dots and commas.
std::string encode_revisions(const SettingsHistory& history);
/// Errors:
/// - kDamaged: `text` is not a result of `encode_revisions`.
Result<SettingsHistory> decode_revisions(std::string_view text);

enum class SettingsDefaults : std::uint8_t { kLibrary, kBroker };

/// Why the settings of a log have their values.
struct SettingsOrigin {
  /// The explicitly set values, even if they equal a default.
  std::map<std::string, std::string> named = {};
  /// Values that keep records in place of a default, until someone sets or resets the setting.
  std::map<std::string, std::string> kept = {};
  SettingsDefaults defaults = SettingsDefaults::kLibrary;  ///< of the other settings
  SettingsHistory history = {};
  friend bool operator==(const SettingsOrigin&, const SettingsOrigin&) = default;
};

struct LogSettings {
  LogOptions options = {};
  SettingsOrigin origin = {};
};

/// Whether a `SettingsOrigin` can have this name. Those are the names of `stored_config`, except
/// user.data, which belongs to one log and not to its topic.
bool is_stored_setting(const std::string& name);
/// Whether retention or compaction under `second` can remove a record that `first` keeps.
bool keeps_more_records(const LogOptions& first, const LogOptions& second);
/// `options` with its limits raised, so that it removes no record that `other` keeps.
LogOptions keeping_records_of(LogOptions options, const LogOptions& other);

/// The settings in a partition directory as their writer stored them, or nothing if it has none.
/// If the file has no origin, the values that differ from its defaults count as explicitly set.
///
/// Errors:
/// - kDamaged: the file is corrupt.
/// - kUnsupportedFormat: it has an unknown version.
/// - kIo: it cannot be read.
Result<std::optional<LogSettings>> read_log_settings(FileSystem& files,
                                                     const std::string& directory);
/// Does no I/O and is allowed in a callback.
LogSettings log_settings(const Log& log);
/// As `Log::set_options`, with the origin. The log adds the given history to its own, or counts
/// its own revisions if that is empty. If the settings cannot be stored, the open log still keeps
/// the records that they keep.
///
/// Errors:
/// - those of `Log::set_options`.
/// - kInvalidArgument: the origin has a name that `is_stored_setting` rejects, a value of several
///   lines or more than 256 bytes, or an invalid revision.
Status set_log_settings(Log& log, const LogSettings& settings);
void set_log_settings(Log& log, const LogSettings& settings, std::function<void(Status)> done);

/// A log with the origin of its options.
struct LogWithOrigin {
  NewLog log;
  SettingsOrigin origin = {};
};
/// Opens exactly these existing logs, and sets their settings. On a full disk those take effect,
/// and are stored later. Until such a log is closed, it behaves as in Kafka: a retention or policy
/// that is not explicitly set applies too, and retention.ms does not shorten segment.ms.
///
/// Errors, for each log: those of `Store::open_logs` and `set_log_settings`.
std::vector<OpenOutcome> open_logs_as(Store& store, const std::vector<LogWithOrigin>& logs);
/// As `Store::create_logs`, for logs that behave like those of `open_logs_as`.
std::vector<OpenOutcome> create_logs_as(Store& store, const std::vector<LogWithOrigin>& logs);

/// Leaves a topic's settings in a data directory, for its partitions that are offline. When the
/// library opens one of those, it keeps the records that these settings keep.
/// Errors: those of the file system, and kInvalidArgument as for `set_log_settings`.
Status save_pending_settings(FileSystem& files, const std::string& data_dir,
                             const std::string& topic, const LogSettings& settings);
/// Removes those of all topics but `remaining`. Errors: those of the file system.
Status remove_pending_settings(FileSystem& files, const std::string& data_dir,
                               const std::vector<std::string>& remaining);

}  // namespace oncelog
