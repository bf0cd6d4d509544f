// The origin follows the values in lines of `preallocate=KEY=VALUE`. It is valid only if its key
// `hash` matches the values.
#include "txn/log/legacy/settings_version_1.h"

#include <cstdint>
#include <span>

#include "storage/base/xxh3.h"

namespace oncelog {

ConvertedSettings convert_settings_version_1(std::string_view lines) {
  constexpr std::string_view kOriginPrefix = "preallocate=";
  constexpr std::string_view kHashKey = "hash=";
  std::string values;
  std::string origin;
  std::string listed;
  std::string_view hash;
  for (std::size_t begin = 0; begin < lines.size();) {
    std::string_view line = lines.substr(begin, lines.find('\n', begin) - begin);
    begin += line.size() + 1;
    if (!line.starts_with(kOriginPrefix)) {
      values.append(line).append("\n");
      continue;
    }
    line.remove_prefix(kOriginPrefix.size());
    if (line.starts_with(kHashKey)) {
      hash = line.substr(kHashKey.size());
    } else {
      (line.starts_with("listed:") ? listed : origin).append(line).append("\n");
    }
  }
  const bool has_origin = hash == std::to_string(xxh3_64(std::as_bytes(std::span(values))));
  return {values + listed + (has_origin ? origin : ""), has_origin};
}

std::map<std::string, std::string> named_without_origin(const LogOptions& options) {
  constexpr std::int64_t kSevenDaysMs = 604'800'000;
  const std::map<std::string, std::string> defaults = stored_config({.retention_ms = kSevenDaysMs});
  std::map<std::string, std::string> named = stored_config(options);
  std::erase_if(named, [&defaults](const auto& one) {
    return defaults.contains(one.first) && defaults.at(one.first) == one.second;
  });
  return named;
}

}  // namespace oncelog
