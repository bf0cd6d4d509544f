// `oncelog.settings`, the settings that are stored with a log.
//
// FORMAT  docs/internals/file-formats.md#settings
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/log_settings.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"
#include "txn/log/settings/listed_settings.h"

namespace oncelog {

std::vector<std::byte> encode_settings(const LogOptions& options, const SettingsOrigin& origin,
                                       const ListedValues& listed = {});
/// As `read_log_settings`, for a file of any name. Sets `listed`, unless it is null.
Result<std::optional<LogSettings>> read_settings_file(FileSystem& files,
                                                      const std::string& directory,
                                                      std::string_view name,
                                                      ListedValues* listed = nullptr);
/// The stored settings as the library sees them, or nothing if `directory` has no such file.
/// kDamaged if it is corrupt.
Result<std::optional<LogOptions>> load_settings(FileSystem& files, const std::string& directory);

}  // namespace oncelog
