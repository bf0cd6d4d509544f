// How a call changes the settings of a log, and which of them are in force. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "oncelog/log_settings.h"

namespace oncelog {

/// A log that is opened with an origin is a broker's, which has its own defaults.
enum class SettingsUser : std::uint8_t { kLibrary, kBroker };

/// Computes a log's options from its current ones.
using OptionsChange = std::function<Result<LogOptions>(const LogOptions&)>;

struct SettingsChange {
  OptionsChange compute;
  /// The caller has named its keys.
  std::optional<std::map<std::string, std::string>> config = {};
  std::optional<SettingsOrigin> origin = {};  ///< replaces the current one

  /// The caller has passed a `LogOptions`, so only the values show which settings it chose.
  bool is_by_value() const { return !config && !origin; }
};

SettingsChange settings_replaced_by(const LogOptions& options,
                                    std::optional<SettingsOrigin> origin = {});
/// Errors: kInvalidArgument.
Result<LogSettings> settings_after(const LogSettings& current, const SettingsChange& change,
                                   SettingsUser user, TimestampMs now_ms);
/// Errors: kInvalidArgument if the settings file could not hold it.
Status check_origin(const SettingsOrigin& origin);
/// Whether a crash would lose records or the user's data, if it brought `before` back.
bool must_be_stored(const LogOptions& next, const LogOptions& before);
bool are_same_settings(const LogSettings& one, const LogSettings& other);

/// Removes a broker's overrides from a log that follows the library's defaults, and the seven days
/// that were the default up to release 0.1.9.
LogSettings as_seen_by_library(LogSettings stored);
/// For the library, retention and compaction act only by a retention.ms, retention.bytes or
/// cleanup.policy that someone has named. The result lacks the user's data.
LogOptions options_in_force(const LogSettings& settings, SettingsUser user);
/// The options in force for the library, with the user's data.
LogOptions stored_options_of(const LogSettings& settings);

/// The limits at which a log starts a new segment.
struct RollRules {
  std::int64_t segment_bytes = 0;
  std::int64_t roll_ms = 0;    ///< how far the timestamps of a segment may extend
  std::int64_t jitter_ms = 0;  ///< at most `roll_ms`
};
/// Retention deletes only whole segments, so the library rolls in time for it.
RollRules roll_rules(const LogOptions& options, SettingsUser user);

}  // namespace oncelog
