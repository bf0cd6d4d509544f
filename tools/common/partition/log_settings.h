// Topic settings that are given on the command line and stored with a log.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log.h"
#include "oncelog/log_options.h"
#include "oncelog/result.h"

namespace oncelog::tools {

using SettingChanges = std::map<std::string, std::string>;

/// Parses the values of --config. The last value of a name wins.
///
/// Errors:
/// - kInvalidArgument: one is not NAME=VALUE, or `apply_config` rejects it.
Result<SettingChanges> parse_setting_changes(const std::vector<std::string>& settings);

/// The stored settings of a partition directory, which need not exist, with `changes` applied. If
/// none are stored, changes apply to the topic's configuration as far as the data directory has it.
///
/// Errors:
/// - Those of `read_stored_options` and `apply_config`.
Result<LogOptions> changed_settings(FileSystem& files, const std::string& directory,
                                    const SettingChanges& changes);

/// Stores `changed_settings` with a log that was opened for maintenance, and applies them. Without
/// changes, only a new partition of an embedder's topic stores any: those of that topic.
///
/// Errors:
/// - Those of `changed_settings` and `Log::set_options`.
Status store_setting_changes(Io& io, Log& log, const SettingChanges& changes);

}  // namespace oncelog::tools
