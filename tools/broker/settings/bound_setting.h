// A numeric or boolean broker setting, bound to the member of an options struct that holds it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/topics/topic_config.h"

namespace oncelog::tools::broker {

struct ValueRange {
  std::int64_t min = INT64_MIN;
  std::int64_t max = INT64_MAX;
};

struct BoundSetting {
  std::string name;
  std::variant<bool*, std::int32_t*, std::uint32_t*, std::int64_t*> member;
  ValueRange accepted = {0};
  ValueRange effective = {};  ///< an accepted value is clamped to this range
  bool is_double = false;     ///< in Kafka; the fraction is dropped

  ConfigType type() const;
  std::string value() const;
  /// Errors: kInvalidArgument, with the name and the accepted values.
  Status assign(std::string_view given) const;
};

/// Assigns those that `given` names. Errors: those of `assign`, as from `setting_error`.
Status assign_settings(const std::vector<BoundSetting>& settings,
                       const std::map<std::string, std::string>& given);

}  // namespace oncelog::tools::broker
