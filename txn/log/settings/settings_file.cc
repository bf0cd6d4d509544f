// A state file with lines of name=value: the values in effect, and then their origin.
#include "txn/log/settings/settings_file.h"

#include <charconv>
#include <cstdint>
#include <map>
#include <span>
#include <utility>

#include "oncelog/state_file.h"

#include "storage/base/unknown_version.h"
#include "txn/log/legacy/settings_version_1.h"
#include "txn/log/settings/settings_rules.h"
#include "txn/log/settings/user_data.h"

namespace oncelog {
namespace {

constexpr StateFile kStoredSettings{
    .name = kSettingsFile,
    .remedy = "`oncelog serve` or an open with explicit options replaces it",
    .version_line = "version=2",
    .bytes_max = 64 << 10};

/// Two hexadecimal digits for each byte, because a value must be one line.
std::string encode_user_data(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string digits;
  for (const char one : bytes) {
    const std::size_t byte = static_cast<unsigned char>(one);
    digits += {kDigits[byte / 16], kDigits[byte % 16]};
  }
  return digits;
}

Result<std::string> decode_user_data(std::string_view digits) {
  std::string bytes;
  for (std::size_t at = 0; at < digits.size(); at += 2) {
    const char* const pair = digits.data() + at;
    unsigned char byte = 0;
    if (at + 1 == digits.size() || std::from_chars(pair, pair + 2, byte, 16).ptr != pair + 2) {
      return make_error(ErrorCode::kDamaged,
                        "user.data has no pair of hexadecimal digits at " + std::to_string(at));
    }
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

Result<LogSettings> decode_settings(std::string_view text, ListedValues& listed) {
  LogSettings settings;
  SettingsOrigin& origin = settings.origin;
  std::map<std::string, std::string> values;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::string_view line = text.substr(begin, text.find('\n', begin) - begin);
    begin += line.size() + 1;
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) {
      return make_error(ErrorCode::kDamaged,
                        "expected name=value, got \"" + std::string(line) + '"');
    }
    const std::string key(line.substr(0, equals));
    const std::string value(line.substr(equals + 1));
    const std::string name = key.substr(key.find(':') + 1);
    if (key == "revisions") {
      ONCELOG_TRY_ASSIGN(origin.history, decode_revisions(value));
    } else if (key == kUserDataSetting) {
      ONCELOG_TRY_ASSIGN(values[key], decode_user_data(value));
    } else if (key == "defaults") {
      if (value != "library") origin.defaults = SettingsDefaults::kBroker;
    } else if (key.starts_with("listed:")) {
      listed[name] = value;
    } else if (key.starts_with("named:") && is_stored_setting(name)) {
      origin.named[name] = value;
    } else if (key.starts_with("kept:") && is_stored_setting(name)) {
      origin.kept[name] = value;
    } else {
      values.emplace(key, value);
    }
  }
  ONCELOG_TRY(apply_config(settings.options, values));
  return settings;
}

Result<LogSettings> decode_version_1(std::string_view text, ListedValues& listed) {
  const ConvertedSettings converted = convert_settings_version_1(text);
  ONCELOG_TRY_ASSIGN(LogSettings settings, decode_settings(converted.lines, listed));
  if (!converted.has_origin) settings.origin.named = named_without_origin(settings.options);
  return settings;
}

}  // namespace

std::vector<std::byte> encode_settings(const LogOptions& options, const SettingsOrigin& origin,
                                       const ListedValues& listed) {
  std::string text;
  const auto add = [&text](const char* prefix, const std::map<std::string, std::string>& values) {
    for (const auto& [name, value] : values)
      text.append(prefix).append(name).append("=").append(value).append("\n");
  };
  LogOptions printable = options;
  printable.user_data = encode_user_data(options.user_data);
  add("", stored_config(printable));
  add("", {{"defaults", origin.defaults == SettingsDefaults::kLibrary ? "library" : "broker"},
           {"revisions", encode_revisions(origin.history)}});
  add("named:", origin.named);
  add("kept:", origin.kept);
  add("listed:", listed);
  text = kStoredSettings.encode(text);
  const std::span<const std::byte> bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

Result<std::optional<LogSettings>> read_settings_file(FileSystem& files,
                                                      const std::string& directory,
                                                      std::string_view name, ListedValues* listed) {
  StateFile file = kStoredSettings;
  file.name = name;
  Result<StateText> text = file.load(files, directory);
  const bool is_other_version = !text.ok() && is_unknown_version(text.error());
  if (is_other_version) {
    file.version_line = "version=1";
    text = file.load(files, directory);
  }
  if (!text.ok() && text.error().code == ErrorCode::kNotFound) return std::optional<LogSettings>();
  if (!text.ok()) return unsupported_if_unknown_version(text.error());
  ListedValues found;
  Result<LogSettings> settings =
      is_other_version ? decode_version_1(text->lines, found) : decode_settings(text->lines, found);
  if (!settings.ok()) return file.invalid(settings.error().message).at(file.path_in(directory));
  if (listed != nullptr) *listed = std::move(found);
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
