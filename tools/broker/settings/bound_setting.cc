// Parsing and printing the value of a bound setting.
#include "tools/broker/settings/bound_setting.h"

#include <algorithm>
#include <type_traits>

#include "tools/broker/settings/settings_reader.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

Result<std::int64_t> parse_bound(const BoundSetting& setting, std::string_view given) {
  const ValueRange& accepted = setting.accepted;
  ONCELOG_TRY_ASSIGN(
      const std::string checked,
      check_value({setting.name, setting.type(), {}, accepted.min, accepted.max}, given));
  if (!setting.is_double) return parse_integer(checked).value_or(checked == "true" ? 1 : 0);
  const double number = parse_double(given).value_or(0);
  if (number > 0) return number < 0x1p63 ? static_cast<std::int64_t>(number) : kUnlimited;
  return make_error(
      ErrorCode::kInvalidArgument,
      text("invalid value \"{}\" for {}: expected a positive number", given, setting.name));
}

}  // namespace

ConfigType BoundSetting::type() const {
  if (is_double) return ConfigType::kDouble;
  if (std::holds_alternative<bool*>(member)) return ConfigType::kBoolean;
  return std::holds_alternative<std::int64_t*>(member) ? ConfigType::kLong : ConfigType::kInt;
}

std::string BoundSetting::value() const {
  const std::string value = std::visit([](const auto* from) { return text("{}", *from); }, member);
  return is_double && parse_integer(value) == kUnlimited ? "1.7976931348623157E308" : value;
}

Status BoundSetting::assign(std::string_view given) const {
  ONCELOG_TRY_ASSIGN(const std::int64_t parsed, parse_bound(*this, given));
  const std::int64_t number = std::clamp(parsed, effective.min, effective.max);
  std::visit([number](auto* to) { *to = static_cast<std::decay_t<decltype(*to)>>(number); },
             member);
  return {};
}

Status assign_settings(const std::vector<BoundSetting>& settings,
                       const std::map<std::string, std::string>& given) {
  for (const BoundSetting& setting : settings) {
    const auto found = given.find(setting.name);
    if (found != given.end()) ONCELOG_TRY(of_setting(setting.name, setting.assign(found->second)));
  }
  return {};
}

}  // namespace oncelog::tools::broker
