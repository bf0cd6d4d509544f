// The table of topic settings, and the parsing and validation of their values.
#include "tools/broker/topics/topic_config.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <set>
#include <utility>

#include "tools/broker/topics/tiered_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kLongMax = "9223372036854775807";

constexpr auto kTopicSettings = std::to_array<Setting>({
    {"cleanup.policy", ConfigType::kList, "delete"},
    {"compression.gzip.level", ConfigType::kInt, "-1", -1, 9},
    {"compression.lz4.level", ConfigType::kInt, "9", 1, 17},
    {"compression.type", ConfigType::kString, "producer"},
    {"compression.zstd.level", ConfigType::kInt, "3", -131'072, 22},
    {"delete.retention.ms", ConfigType::kLong, "86400000", 0},
    {"errors.deadletterqueue.group.enable", ConfigType::kBoolean, "false"},
    {"file.delete.delay.ms", ConfigType::kLong, "60000", 0},
    {"flush.messages", ConfigType::kLong, kLongMax, 1},
    {"flush.ms", ConfigType::kLong, kLongMax, 0},
    {"follower.replication.throttled.replicas", ConfigType::kList, ""},
    {"index.interval.bytes", ConfigType::kInt, "4096", 0},
    {"internal.segment.bytes", ConfigType::kInt, std::nullopt, 14},
    {"leader.replication.throttled.replicas", ConfigType::kList, ""},
    {"local.retention.bytes", ConfigType::kLong, "-2", -2},
    {"local.retention.ms", ConfigType::kLong, "-2", -2},
    {"max.compaction.lag.ms", ConfigType::kLong, kLongMax, 1},
    {"max.decompressed.message.bytes", ConfigType::kInt, "2147483639", 1, 2'147'483'639},
    {"max.message.bytes", ConfigType::kInt, "1048588", 0},
    {"message.timestamp.after.max.ms", ConfigType::kLong, "3600000", 0},
    {"message.timestamp.before.max.ms", ConfigType::kLong, kLongMax, 0},
    {"message.timestamp.type", ConfigType::kString, "CreateTime"},
    {"min.cleanable.dirty.ratio", ConfigType::kDouble, "0.5"},
    {"min.compaction.lag.ms", ConfigType::kLong, "0", 0},
    {"min.insync.replicas", ConfigType::kInt, "1", 1},
    {"preallocate", ConfigType::kBoolean, "false"},
    {"remote.copy.lag.bytes", ConfigType::kLong, "-1", -1},
    {"remote.copy.lag.ms", ConfigType::kLong, "0", -1},
    {"remote.log.copy.disable", ConfigType::kBoolean, "false"},
    {"remote.log.delete.on.disable", ConfigType::kBoolean, "false"},
    {"remote.storage.enable", ConfigType::kBoolean, "false"},
    {"retention.bytes", ConfigType::kLong, "-1"},
    {"retention.ms", ConfigType::kLong, "-1", -1},
    {"segment.bytes", ConfigType::kInt, "1073741824", 1 << 20},
    {"segment.index.bytes", ConfigType::kInt, "10485760", 4},
    {"segment.jitter.ms", ConfigType::kLong, "0", 0},
    {"segment.ms", ConfigType::kLong, "604800000", 1},
    {"unclean.leader.election.enable", ConfigType::kBoolean, "false"},
    // oncelog's own settings.
    {"decompressed.bytes.max", ConfigType::kLong},
    {"queue.bytes.max", ConfigType::kLong},
    {"unsynced.bytes.max", ConfigType::kLong},
    {"zero.ahead.commits", ConfigType::kLong},
});

/// Whether a setting of the table is passed to `apply_config`.
bool is_log_option(std::string_view name) {
  constexpr auto kOthers = std::to_array<std::string_view>(
      {"errors.", "follower.", "leader.", "local.", "max.decompressed.", "min.insync.",
       "preallocate", "remote.", "unclean."});
  return std::ranges::none_of(kOthers,
                              [&](std::string_view prefix) { return name.starts_with(prefix); });
}

Error invalid_value(std::string_view name, std::string_view value, std::string_view expected) {
  return make_error(ErrorCode::kInvalidArgument,
                    text("invalid value \"{}\" for {}: expected {}", value, name, expected));
}

template <class Number>
std::optional<Number> parse_decimal(std::string_view value) {
  value = trim_blanks(value);
  if (value.starts_with('+') && !value.starts_with("+-")) value.remove_prefix(1);
  Number number{};
  const char* const end = value.data() + value.size();
  const auto parsed = std::from_chars(value.data(), end, number);
  if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
  return number;
}

/// As Java prints a double: "0.5", "2.0", "1.0E7".
std::string double_text(double number) {
  std::array<char, 32> buffer{};
  const bool is_plain = number == 0 || (std::abs(number) >= 1e-3 && std::abs(number) < 1e7);
  const auto format = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  char* const end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), number, format).ptr;
  const std::string_view printed(buffer.data(), end);
  if (!std::isfinite(number)) return std::string(printed);
  std::string digits(printed.substr(0, printed.find('e')));
  const std::string_view exponent = printed.substr(std::min(printed.size(), digits.size() + 1));
  if (!digits.contains('.')) digits += ".0";
  return is_plain ? digits : text("{}E{}", digits, parse_decimal<int>(exponent).value_or(0));
}

bool is_replica_pair(std::string_view pair) {
  return pair.empty() ||
         (std::ranges::count(pair, ':') == 1 && !pair.starts_with(':') && !pair.ends_with(':') &&
          pair.find_first_not_of("0123456789:") == std::string_view::npos);
}

Status check_topic_value(const std::string& name, const std::string& given) {
  // Every change rewrites the values of all topics.
  constexpr std::size_t kValueBytesMax = 1024;
  const Setting* const setting = find_topic_setting(name);
  if (setting == nullptr)
    return make_error(ErrorCode::kInvalidArgument, text("unknown topic config name: {}", name));
  if (given.size() > kValueBytesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("the value of {} exceeds {} bytes", name, kValueBytesMax));
  }
  ONCELOG_TRY_ASSIGN(const std::string value, check_value(*setting, given));
  if (name == "compression.gzip.level" && value == "0")
    return invalid_value(name, given, "1..9 or -1");
  if (name == "cleanup.policy" && std::ranges::count(split_list(given), "") > 0)
    return invalid_value(name, given, "a list of delete and compact");
  if (name.ends_with(".throttled.replicas") && value != "*" &&
      !std::ranges::all_of(split_list(value), is_replica_pair)) {
    return invalid_value(name, given, "* or a list of partition:broker pairs");
  }
  return {};
}

}  // namespace

std::span<const Setting> topic_settings() {
  return kTopicSettings;
}

const Setting* find_topic_setting(std::string_view name) {
  const auto* const found = std::ranges::find(kTopicSettings, name, &Setting::name);
  return found == kTopicSettings.end() ? nullptr : found;
}

std::string_view trim_blanks(std::string_view value) {
  constexpr std::string_view kBlanks = " \t\r\n\f";
  value.remove_prefix(std::min(value.size(), value.find_first_not_of(kBlanks)));
  return value.substr(0, value.find_last_not_of(kBlanks) + 1);
}

std::vector<std::string> split_list(std::string_view list) {
  std::vector<std::string> elements;
  if (trim_blanks(list).empty()) return elements;
  while (true) {
    const std::size_t comma = list.find(',');
    elements.emplace_back(trim_blanks(list.substr(0, comma)));
    if (comma == std::string_view::npos) return elements;
    list.remove_prefix(comma + 1);
  }
}

std::string join_list(const std::vector<std::string>& elements) {
  std::string joined;
  std::set<std::string_view> seen;
  for (const std::string& element : elements) {
    if (seen.insert(element).second) joined.append(seen.size() > 1 ? "," : "").append(element);
  }
  return joined;
}

std::optional<std::int64_t> parse_integer(std::string_view value) {
  return parse_decimal<std::int64_t>(value);
}

std::optional<double> parse_double(std::string_view value) {
  const std::string digits(trim_blanks(value));
  char* end = nullptr;
  const double number = std::strtod(digits.c_str(), &end);
  const std::string_view suffix =
      std::string_view(digits).substr(static_cast<std::size_t>(end - digits.c_str()));
  if (suffix.size() == digits.size() || suffix.size() > 1) return std::nullopt;
  if (suffix.find_first_not_of("dDfF") != std::string_view::npos) return std::nullopt;
  return number;
}

std::optional<std::string> canonical_value(ConfigType type, std::string_view value) {
  std::string word(trim_blanks(value));
  switch (type) {
    case ConfigType::kString:
    case ConfigType::kPassword:
      return word;
    case ConfigType::kList:
      return join_list(split_list(value));
    case ConfigType::kBoolean:
      for (char& letter : word)
        letter = static_cast<char>(letter | ('a' - 'A'));
      if (word == "true" || word == "false") return word;
      break;
    case ConfigType::kInt:
      if (const auto number = parse_decimal<std::int32_t>(value)) return std::to_string(*number);
      break;
    case ConfigType::kLong:
      if (const auto number = parse_integer(value)) return std::to_string(*number);
      break;
    case ConfigType::kDouble:
      if (const auto number = parse_double(value)) return double_text(*number);
      break;
  }
  return std::nullopt;
}

Result<std::string> check_value(const Setting& setting, std::string_view value) {
  std::optional<std::string> canonical = canonical_value(setting.type, value);
  if (setting.type == ConfigType::kInt || setting.type == ConfigType::kLong) {
    const bool is_int = setting.type == ConfigType::kInt;
    const std::int64_t min = std::max<std::int64_t>(setting.min, is_int ? INT32_MIN : INT64_MIN);
    const std::int64_t max = std::min<std::int64_t>(setting.max, is_int ? INT32_MAX : INT64_MAX);
    const std::optional<std::int64_t> number = parse_integer(value);
    if (!number || *number < min || *number > max)
      return invalid_value(setting.name, value, text("an integer in {}..{}", min, max));
  }
  if (canonical) return std::move(*canonical);
  return invalid_value(setting.name, value,
                       setting.type == ConfigType::kBoolean ? "true or false" : "a number");
}

Status check_topic_config(const TopicConfig& config, const TopicConfig& previous,
                          const TopicConfig& defaults) {
  for (const auto& [name, value] : config) {
    if (!previous.contains(name) || previous.at(name) != value)
      ONCELOG_TRY(check_topic_value(name, value));
  }
  return log_options_of({}, config, defaults).status();
}

Result<LogOptions> log_options_of(LogOptions base, TopicConfig config,
                                  const TopicConfig& defaults) {
  config.insert(defaults.begin(), defaults.end());
  TopicConfig values;
  for (const auto& [name, value] : config) {
    const Setting* const setting = find_topic_setting(name);
    if (setting == nullptr) {
      // A broker-level name that version 0.1.0 accepted for topics, or one from another Kafka
      // version.
      static_cast<void>(apply_config(base, {{name, value}}));
    } else if (is_log_option(name)) {
      values[name] = canonical_value(setting->type, value).value_or(value);
    }
  }
  if (const auto small = values.extract("internal.segment.bytes"))
    values["segment.bytes"] = small.mapped();
  const auto number = [&values](const std::string& name) {
    return values.contains(name) ? parse_integer(values.at(name)).value_or(0) : 0;
  };
  if (number("retention.bytes") < 0) values["retention.bytes"] = "-1";
  // An empty policy disables both compaction and retention.
  if (values.contains("cleanup.policy") && values.at("cleanup.policy").empty()) {
    values["cleanup.policy"] = "delete";
    values["retention.ms"] = values["retention.bytes"] = "-1";
  }
  ONCELOG_TRY(apply_config(base, values));
  ONCELOG_TRY(apply_tiered_config(base, config));
  if (base.compression) {
    const std::string name = text("compression.{}.level", to_string(*base.compression));
    const bool is_default = base.compression == Codec::kGzip && number(name) == -1;
    if (values.contains(name) && !is_default)
      base.compression_level = static_cast<int>(number(name));
  }
  return base;
}

LogOptions for_internal_topic(LogOptions options) {
  const LogOptions defaults;
  options.message_bytes_max = std::max(options.message_bytes_max, defaults.message_bytes_max);
  options.segment_bytes = std::max(options.segment_bytes, options.message_bytes_max);
  options.cleanup_compact = true;
  options.cleanup_delete = false;
  options.compression = Codec::kNone;
  options.durability = Durability::kDurable;
  options.timestamp_type = defaults.timestamp_type;
  options.timestamp_before_max_ms = defaults.timestamp_before_max_ms;
  options.timestamp_after_max_ms = defaults.timestamp_after_max_ms;
  options.queue_bytes_max = defaults.queue_bytes_max;
  options.remote_storage_enable = false;
  return options;
}

}  // namespace oncelog::tools::broker
