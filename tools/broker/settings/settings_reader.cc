// Lookups, errors and warnings of broker settings.
#include "tools/broker/settings/settings_reader.h"

#include <algorithm>
#include <cctype>

#include "tools/common/text.h"

namespace oncelog::tools::broker {

Error setting_error(std::string_view name, std::string message, ErrorCode code) {
  return make_error(code, std::move(message)).at(std::string(name));
}

Error invalid_setting_value(std::string_view name, std::string_view value,
                            std::string_view expected) {
  return setting_error(name,
                       text("invalid value \"{}\" for {}: expected {}", value, name, expected));
}

std::string printable_setting_name(std::string_view name) {
  const auto is_name_letter = [](char letter) {
    return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '.' ||
           letter == '_' || letter == '-';
  };
  std::string_view shown(name.begin(), std::ranges::find_if_not(name, is_name_letter));
  for (const std::string_view last : {".password", ".keystore.key", ".jaas.config"}) {
    if (const std::size_t at = shown.find(last); at != std::string_view::npos)
      shown = shown.substr(0, at + last.size());
  }
  if (!shown.contains('.')) return {};
  return text("{}{}", shown, shown.size() < name.size() ? "..." : "");
}

std::string upper_cased(std::string_view word) {
  std::string out(word);
  for (char& letter : out)
    letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  return out;
}

std::string lower_cased(std::string_view word) {
  std::string out(word);
  for (char& letter : out)
    letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  return out;
}

std::string SettingsReader::read(const std::string& name, std::string_view unset) {
  read_.insert(name);
  const auto found = values_.find(name);
  return found == values_.end() || found->second.empty() ? std::string(unset) : found->second;
}

void SettingsReader::warn(SettingWarning warning) {
  if (std::ranges::count(warnings_, warning.message, &SettingWarning::message) == 0)
    warnings_.push_back(std::move(warning));
}

}  // namespace oncelog::tools::broker
