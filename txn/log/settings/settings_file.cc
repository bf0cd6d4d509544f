// A state file with lines of name=value: the values in effect, and then their origin.
#include "txn/log/settings/settings_file.h"

#include <cstdint>
#include <map>
#include <span>
#include <utility>

#include "oncelog/state_file.h"

#include "storage/base/unknown_version.h"
#include "storage/base/xxh3.h"
#include "txn/log/settings/settings_rules.h"

namespace oncelog {
namespace {

constexpr StateFile kStoredSettings{
    .name = kSettingsFile,
    .remedy = "`oncelog serve` or an open with explicit options replaces it",
    .bytes_max = 64 << 10};

/// Earlier releases reject an unknown name, but never read the value of this one. In the same file,
/// the origin changes atomically with the values.
constexpr std::string_view kOriginPrefix = "preallocate=";
constexpr std::string_view kListedPrefix = "listed:";

struct SettingsLines {
  std::map<std::string, std::string> values;
  std::map<std::string, std::string> origin;
  std::string hashed;  // the lines of `values`
};

std::string hash_of_setting_lines(std::string_view lines) {
  return std::to_string(xxh3_64(std::as_bytes(std::span(lines))));
}

Result<SettingsLines> split_settings(const StateText& text, const std::string& path) {
  const std::string_view body = text.lines;
  SettingsLines lines;
  for (std::size_t begin = 0; begin < body.size();) {
    const std::string_view line = body.substr(begin, body.find('\n', begin) - begin);
    const bool is_origin = line.starts_with(kOriginPrefix);
    const std::string_view pair = line.substr(is_origin ? kOriginPrefix.size() : 0);
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos)
      return kStoredSettings.invalid("expected name=value")
          .at(path, text.position + static_cast<std::int64_t>(begin));
    (is_origin ? lines.origin : lines.values)
        .emplace(pair.substr(0, equals), pair.substr(equals + 1));
    if (!is_origin) lines.hashed.append(line).append("\n");
    begin += line.size() + 1;
  }
  return lines;
}

/// Ignores unknown keys of the origin, so that a later release can add some.
Result<LogSettings> decode_settings(SettingsLines lines) {
  LogSettings settings;
  SettingsOrigin& origin = settings.origin;
  ONCELOG_TRY(apply_config(settings.options, lines.values));
  if (lines.origin["hash"] != hash_of_setting_lines(lines.hashed)) {
    origin.named = non_default_config(settings.options);
    return settings;
  }
  ONCELOG_TRY_ASSIGN(origin.history, decode_revisions(lines.origin["revisions"]));
  if (lines.origin["defaults"] != "library") origin.defaults = SettingsDefaults::kBroker;
  for (const auto& [key, value] : lines.origin) {
    const std::string name = key.substr(key.find(':') + 1);
    if (!is_stored_setting(name)) continue;
    if (key.starts_with("named:")) origin.named[name] = value;
    if (key.starts_with("kept:")) origin.kept[name] = value;
  }
  return settings;
}

}  // namespace

std::vector<std::byte> encode_settings(const LogOptions& options, const SettingsOrigin& origin,
                                       const ListedValues& listed) {
  std::string text;
  for (const auto& [name, value] : stored_config(options))
    text.append(name).append("=").append(value).append("\n");
  const auto add = [&text](const std::string& key, const std::string& value) {
    text.append(kOriginPrefix).append(key).append("=").append(value).append("\n");
  };
  if (!origin.history.empty()) {
    add("hash", hash_of_setting_lines(text));
    add("revisions", encode_revisions(origin.history));
    add("defaults", origin.defaults == SettingsDefaults::kLibrary ? "library" : "broker");
    for (const auto& [name, value] : origin.named)
      add("named:" + name, value);
    for (const auto& [name, value] : origin.kept)
      add("kept:" + name, value);
  }
  for (const auto& [name, value] : listed)
    add(std::string(kListedPrefix) + name, value);
  text = kStoredSettings.encode(text);
  const std::span<const std::byte> bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

Result<std::optional<LogSettings>> read_settings_file(FileSystem& files,
                                                      const std::string& directory,
                                                      std::string_view name, ListedValues* listed) {
  StateFile file = kStoredSettings;
  file.name = name;
  const Result<StateText> text = file.load(files, directory);
  if (!text.ok() && text.error().code == ErrorCode::kNotFound) return std::optional<LogSettings>();
  if (!text.ok()) return unsupported_if_unknown_version(text.error());
  ONCELOG_TRY_ASSIGN(SettingsLines lines, split_settings(*text, file.path_in(directory)));
  for (const auto& [key, value] : lines.origin) {
    if (listed != nullptr && key.starts_with(kListedPrefix))
      (*listed)[key.substr(kListedPrefix.size())] = value;
  }
  Result<LogSettings> settings = decode_settings(std::move(lines));
  if (!settings.ok()) return file.invalid(settings.error().message).at(file.path_in(directory));
  return std::optional(std::move(settings).value());
}

Result<std::optional<LogSettings>> read_log_settings(FileSystem& files,
                                                     const std::string& directory) {
  return read_settings_file(files, directory, kSettingsFile);
}

Result<std::optional<LogOptions>> load_settings(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::optional<LogSettings> stored, read_log_settings(files, directory));
  if (!stored) return std::optional<LogOptions>();
  return std::optional(as_seen_by_library(*stored).options);
}

}  // namespace oncelog
