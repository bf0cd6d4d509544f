// Lines of name=value, then a checksum: a wrong digit in retention.ms could delete records.
#include "txn/engine/state/settings_file.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>

#include "index/derived_file.h"
#include "storage/base/crc32c.h"

namespace oncelog {
namespace {

constexpr std::int64_t kSettingsBytesMax = 64 << 10;
constexpr std::string_view kSettingsHeader = "version=1\n";
constexpr std::string_view kChecksumName = "crc32c=";

std::string settings_checksum_line(std::string_view body) {
  return std::string(kChecksumName) + std::to_string(crc32c(std::as_bytes(std::span(body)))) + '\n';
}

Error corrupt_settings(const std::string& cause) {
  return make_error(ErrorCode::kDamaged,
                    "the stored log settings are invalid (" + cause +
                        "); remove the file, and open the log with explicit settings");
}

Result<LogOptions> decode_settings(std::string_view text, const std::string& path) {
  const std::size_t body_end = std::min(text.rfind(kChecksumName), text.size());
  const std::string_view body = text.substr(0, body_end);
  if (text.substr(body_end) != settings_checksum_line(body))
    return corrupt_settings("checksum mismatch").at(path, static_cast<std::int64_t>(body_end));
  if (!body.starts_with(kSettingsHeader)) return corrupt_settings("unknown version").at(path, 0);
  std::map<std::string, std::string> config;
  for (std::size_t begin = kSettingsHeader.size(); begin < body.size();) {
    const std::string_view line = body.substr(begin, body.find('\n', begin) - begin);
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos)
      return corrupt_settings("expected name=value").at(path, static_cast<std::int64_t>(begin));
    config.emplace(line.substr(0, equals), line.substr(equals + 1));
    begin += line.size() + 1;
  }
  LogOptions options;
  const Status applied = apply_config(options, config);
  if (!applied.ok()) return corrupt_settings(applied.error().message).at(path);
  return options;
}

}  // namespace

std::vector<std::byte> encode_settings(const LogOptions& options) {
  std::string text(kSettingsHeader);
  for (const auto& [name, value] : stored_config(options))
    text.append(name).append("=").append(value).append("\n");
  text += settings_checksum_line(text);
  const std::span<const std::byte> bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

Result<std::optional<LogOptions>> load_settings(FileSystem& files, const std::string& directory) {
  const std::string path = directory + '/' + std::string(kSettingsFile);
  const Result<std::vector<std::byte>> bytes = read_whole_file(files, path, kSettingsBytesMax);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound) return std::optional<LogOptions>();
  ONCELOG_TRY(bytes.status());
  std::string text(bytes->size(), '\0');
  std::ranges::copy(*bytes, std::as_writable_bytes(std::span(text)).begin());
  ONCELOG_TRY_ASSIGN(const LogOptions options, decode_settings(text, path));
  return std::optional(options);
}

}  // namespace oncelog
