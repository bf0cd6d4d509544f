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
#include "oncelog/log_options.h"
#include "oncelog/result.h"

namespace oncelog {

inline constexpr std::string_view kSettingsFile = "oncelog.settings";

std::vector<std::byte> encode_settings(const LogOptions& options);
/// The defaults with the stored settings applied, or nothing if `directory` has no such file.
/// kDamaged if it is corrupt.
Result<std::optional<LogOptions>> load_settings(FileSystem& files, const std::string& directory);

}  // namespace oncelog
