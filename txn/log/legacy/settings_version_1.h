// Version 1 of `oncelog.settings`, which releases up to 0.1.9 wrote.
//
// FORMAT  docs/internals/file-formats.md#earlier-releases
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "oncelog/log_options.h"

namespace oncelog {

struct ConvertedSettings {
  std::string lines;        ///< as in version 2
  bool has_origin = false;  ///< otherwise they have only the values and the listed values
};

ConvertedSettings convert_settings_version_1(std::string_view lines);
/// The settings that differ from the defaults of those releases, and so count as named.
std::map<std::string, std::string> named_without_origin(const LogOptions& options);

}  // namespace oncelog
