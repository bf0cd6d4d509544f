// Looks up broker settings, records which ones were used, and collects warnings.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

struct SettingWarning {
  std::string name;  ///< of the setting that causes it, or empty
  std::string message;
  bool is_unsafe = false;  ///< the setting applies and weakens security; otherwise it has no effect
};

/// An error that one setting causes has its name as `path`, so that the caller can find its line.
Error setting_error(std::string_view name, std::string message,
                    ErrorCode code = ErrorCode::kInvalidArgument);
template <class Outcome>
Outcome of_setting(std::string_view name, Outcome outcome) {
  if (outcome.ok()) return outcome;
  return std::move(outcome).error().at(std::string(name));
}
Error invalid_setting_value(std::string_view name, std::string_view value,
                            std::string_view expected);

/// For an unknown name. Leaves out what may be part of a secret, so the result can be empty.
std::string printable_setting_name(std::string_view name);

std::string upper_cased(std::string_view word);
std::string lower_cased(std::string_view word);

class SettingsReader {
 public:
  using Values = std::map<std::string, std::string>;

  /// `from_file` names the values that come from a file and not from the command line.
  SettingsReader(Values values, std::set<std::string> from_file)
      : values_(std::move(values)), from_file_(std::move(from_file)) {}

  const Values& values() const { return values_; }
  bool is_from_file(const std::string& name) const { return from_file_.contains(name); }
  /// Returns `unset` for a missing or empty value.
  std::string read(const std::string& name, std::string_view unset = {});
  bool was_read(const std::string& name) const { return read_.contains(name); }

  /// Drops a repeated warning.
  void warn(SettingWarning warning);
  const std::vector<SettingWarning>& warnings() const { return warnings_; }

 private:
  const Values values_;
  const std::set<std::string> from_file_;
  std::set<std::string> read_;
  std::vector<SettingWarning> warnings_;
};

}  // namespace oncelog::tools::broker
