// Version 1 of `oncelog.settings`, which releases up to 0.1.9 wrote.
//
// FORMAT  As docs/internals/file-formats.md#settings, except:
// - The origin is in lines of `preallocate=KEY=VALUE`. It has the further key `hash`, the decimal
//   XXH3-64 of the other lines. Releases up to 0.1.6 wrote no key `listed:NAME`.
// - The default retention.ms was 604800000. It is read as unlimited, unless it was explicitly set
//   or is a broker's.
// - Without a matching `hash`, only the `listed` keys of the origin are used. The values that
//   differ from the defaults of those releases count as explicitly set. So a retention.ms of -1
//   does, and one of 604800000 does not.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "oncelog/log_options.h"

namespace oncelog {

struct ConvertedSettings {
  std::string lines;        ///< as in version 2
  bool has_origin = false;  ///< otherwise they have only the values and the `listed` keys
};

ConvertedSettings convert_settings_version_1(std::string_view lines);
/// The settings that differ from the defaults of those releases, and count as explicitly set.
std::map<std::string, std::string> named_without_origin(const LogOptions& options);

}  // namespace oncelog
