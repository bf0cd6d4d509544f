// How a call changes the settings of a log, and which of them are in force. No I/O.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "oncelog/log_settings.h"

namespace oncelog {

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
                                   TimestampMs now_ms);
/// Errors: kInvalidArgument if the settings file could not hold it.
Status check_origin(const SettingsOrigin& origin);
bool are_same_settings(const LogSettings& one, const LogSettings& other);

/// The stored settings that differ from the library's defaults.
std::map<std::string, std::string> non_default_config(const LogOptions& options);
/// A broker suspends the library's default retention while it serves a log. This restores it.
LogSettings as_seen_by_library(LogSettings stored);
/// See `StoreOptions::named_cleanup_only`.
LogOptions options_in_force(const LogSettings& settings, bool named_cleanup_only);

}  // namespace oncelog
