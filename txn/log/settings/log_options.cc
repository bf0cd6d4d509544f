// Log options: ranges, and Kafka's names for them.
#include "oncelog/log_options.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>
#include <string_view>
#include <utility>

#include "txn/log/settings/user_data.h"

namespace oncelog {
namespace {

Error bad_option(std::string_view name, const std::string& value, std::string_view range) {
  return make_error(ErrorCode::kInvalidArgument,
                    std::string(name) + " is " + value + ", not " + std::string(range));
}

struct NumberOption {
  std::string_view name;
  std::int64_t LogOptions::*member;
  std::int64_t min;
  std::int64_t max;
  bool omits_default = false;  // only the settings of a tiered log, and its manifest, list these
};

constexpr std::int64_t kInt32Max = 2147483647;
constexpr std::array kNumbers{
    NumberOption{"segment.bytes", &LogOptions::segment_bytes, 14, kInt32Max},
    NumberOption{"segment.ms", &LogOptions::segment_ms, 1, kUnlimited},
    NumberOption{"segment.jitter.ms", &LogOptions::segment_jitter_ms, 0, kUnlimited},
    NumberOption{"segment.index.bytes", &LogOptions::segment_index_bytes, 4, kInt32Max},
    NumberOption{"index.interval.bytes", &LogOptions::index_interval_bytes, 0, kInt32Max},
    NumberOption{"max.message.bytes", &LogOptions::message_bytes_max, 0, kInt32Max},
    NumberOption{"flush.messages", &LogOptions::flush_messages, 1, kUnlimited},
    NumberOption{"flush.ms", &LogOptions::flush_ms, 0, kUnlimited},
    NumberOption{"retention.ms", &LogOptions::retention_ms, -1, kUnlimited},
    NumberOption{"retention.bytes", &LogOptions::retention_bytes, -1, kUnlimited},
    NumberOption{"file.delete.delay.ms", &LogOptions::file_delete_delay_ms, 0, kUnlimited},
    NumberOption{"message.timestamp.before.max.ms", &LogOptions::timestamp_before_max_ms, 0,
                 kUnlimited},
    NumberOption{"message.timestamp.after.max.ms", &LogOptions::timestamp_after_max_ms, 0,
                 kUnlimited},
    NumberOption{"producer.id.expiration.ms", &LogOptions::producer_expiration_ms, 1, kUnlimited},
    NumberOption{"min.compaction.lag.ms", &LogOptions::min_compaction_lag_ms, 0, kUnlimited},
    NumberOption{"max.compaction.lag.ms", &LogOptions::max_compaction_lag_ms, 1, kUnlimited},
    NumberOption{"delete.retention.ms", &LogOptions::delete_retention_ms, 0, kUnlimited},
    NumberOption{"log.cleaner.dedupe.buffer.size", &LogOptions::cleaner_memory_bytes_max, 1024,
                 kUnlimited},
    NumberOption{"log.cleaner.io.max.bytes.per.second", &LogOptions::cleaner_bytes_per_second_max,
                 1024, kUnlimited},
    NumberOption{"unsynced.bytes.max", &LogOptions::unsynced_bytes_max, 4096, kUnlimited},
    NumberOption{"zero.ahead.commits", &LogOptions::zero_ahead_commits, 0, kUnlimited},
    NumberOption{"queue.bytes.max", &LogOptions::queue_bytes_max, 4096, kUnlimited},
    NumberOption{"decompressed.bytes.max", &LogOptions::decompressed_bytes_max, 1, kUnlimited},
    NumberOption{"local.retention.ms", &LogOptions::local_retention_ms, -2, kUnlimited, true},
    NumberOption{"local.retention.bytes", &LogOptions::local_retention_bytes, -2, kUnlimited, true},
};
/// These are stored only if they are true.
constexpr std::array<std::pair<std::string_view, bool LogOptions::*>, 3> kTieringSwitches{
    {{"remote.storage.enable", &LogOptions::remote_storage_enable},
     {"remote.log.copy.disable", &LogOptions::remote_copy_disable},
     {"remote.log.delete.on.disable", &LogOptions::remote_delete_on_disable}}};

constexpr std::string_view kDirtyRatio = "min.cleanable.dirty.ratio";
constexpr std::string_view kCompressionLevel = "compression.level";
constexpr std::string_view kProducersMax = "producers.max";
constexpr std::array<std::pair<std::string_view, Codec>, 5> kCodecs{{{"uncompressed", Codec::kNone},
                                                                     {"gzip", Codec::kGzip},
                                                                     {"snappy", Codec::kSnappy},
                                                                     {"lz4", Codec::kLz4},
                                                                     {"zstd", Codec::kZstd}}};

/// Kafka settings that are accepted but have no effect on a log.
constexpr std::array<std::string_view, 11> kIgnored{"compression.gzip.level",
                                                    "compression.lz4.level",
                                                    "compression.zstd.level",
                                                    "preallocate",
                                                    "min.insync.replicas",
                                                    "unclean.leader.election.enable",
                                                    "producer.id.expiration.check.interval.ms",
                                                    "transaction.max.timeout.ms",
                                                    "log.flush.scheduler.interval.ms",
                                                    "log.retention.check.interval.ms",
                                                    "log.flush.offset.checkpoint.interval.ms"};

Result<bool> parse_bool(std::string_view name, const std::string& value) {
  if (value == "true") return true;
  if (value == "false") return false;
  return bad_option(name, value, "true or false");
}

template <class Integer>
Status parse_option_integer(std::string_view name, const std::string& value, Integer& number) {
  const char* end = value.data() + value.size();
  const auto parsed = std::from_chars(value.data(), end, number);
  if (parsed.ec == std::errc{} && parsed.ptr == end) return {};
  return bad_option(name, '"' + value + '"', "an integer");
}

/// The shortest text that parses back to `ratio`. std::to_string would depend on the locale.
std::string ratio_text(double ratio) {
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), ratio).ptr};
}

Status set_number(LogOptions& options, const NumberOption& option, const std::string& value) {
  std::int64_t number = 0;
  ONCELOG_TRY(parse_option_integer(option.name, value, number));
  if (number < option.min || number > option.max) {
    return bad_option(option.name, value,
                      std::to_string(option.min) + ".." + std::to_string(option.max));
  }
  options.*option.member = number;
  return {};
}

Status set_dirty_ratio(LogOptions& options, const std::string& value) {
  double number = 0;
  const char* end = value.data() + value.size();
  const auto parsed = std::from_chars(value.data(), end, number);
  if (parsed.ec != std::errc{} || parsed.ptr != end) {
    return bad_option(kDirtyRatio, '"' + value + '"', "a number");
  }
  options.min_cleanable_dirty_ratio = number;
  return {};
}

Status set_cleanup(LogOptions& options, const std::string& value) {
  options.cleanup_compact = false;
  options.cleanup_delete = false;
  std::string_view rest = value;
  while (true) {
    const std::size_t comma = rest.find(',');
    std::string_view word = rest.substr(0, comma);
    word.remove_prefix(std::min(word.find_first_not_of(' '), word.size()));
    word = word.substr(0, word.find_last_not_of(' ') + 1);
    if (word == "delete") {
      options.cleanup_delete = true;
    } else if (word == "compact") {
      options.cleanup_compact = true;
    } else {
      return bad_option("cleanup.policy", '"' + value + '"', "a list of delete and compact");
    }
    if (comma == std::string_view::npos) return {};
    rest.remove_prefix(comma + 1);
  }
}

Status set_compression(LogOptions& options, const std::string& value) {
  if (value == "producer") {
    options.compression.reset();
    return {};
  }
  for (const auto& [name, codec] : kCodecs) {
    if (value != name) continue;
    options.compression = codec;
    return {};
  }
  return bad_option("compression.type", '"' + value + '"',
                    "producer, uncompressed, gzip, snappy, lz4 or zstd");
}

Status set_timestamp_type(LogOptions& options, const std::string& value) {
  if (value != "CreateTime" && value != "LogAppendTime") {
    return bad_option("message.timestamp.type", '"' + value + '"', "CreateTime or LogAppendTime");
  }
  options.timestamp_type =
      value == "CreateTime" ? TimestampType::kCreateTime : TimestampType::kLogAppendTime;
  return {};
}

Status set_option(LogOptions& options, const std::string& name, const std::string& value) {
  for (const NumberOption& option : kNumbers) {
    if (name == option.name) return set_number(options, option, value);
  }
  if (name == kUserDataSetting) {
    options.user_data = value;
    return {};
  }
  if (name == kDirtyRatio) return set_dirty_ratio(options, value);
  if (name == kCompressionLevel)
    return parse_option_integer(name, value, options.compression_level);
  if (name == kProducersMax) return parse_option_integer(name, value, options.producers_max);
  if (name == "cleanup.policy") return set_cleanup(options, value);
  if (name == "compression.type") return set_compression(options, value);
  if (name == "message.timestamp.type") return set_timestamp_type(options, value);
  if (name == "transaction.partition.verification.enable") {
    ONCELOG_TRY_ASSIGN(options.txn_verification, parse_bool(name, value));
    return {};
  }
  for (const auto& [setting, member] : kTieringSwitches) {
    if (name != setting) continue;
    ONCELOG_TRY_ASSIGN(options.*member, parse_bool(name, value));
    return {};
  }
  for (const std::string_view ignored : kIgnored) {
    if (name == ignored) return {};
  }
  return make_error(ErrorCode::kInvalidArgument, "no such option: " + name);
}

/// Rejects an out-of-range integer that was cast to an enum. An unknown codec, for example, would
/// make the batches unreadable.
template <class Enum>
Status check_known(std::string_view name, Enum value, Enum last) {
  if (value <= last) return {};
  return bad_option(name, std::to_string(static_cast<int>(value)),
                    "0.." + std::to_string(static_cast<int>(last)));
}

Status check_choices(const LogOptions& options) {
  ONCELOG_TRY(
      check_known("compression.type", options.compression.value_or(Codec::kNone), Codec::kZstd));
  ONCELOG_TRY(
      check_known("message.timestamp.type", options.timestamp_type, TimestampType::kLogAppendTime));
  ONCELOG_TRY(check_known("durability", options.durability, Durability::kDurable));
  ONCELOG_TRY(check_known("visibility", options.effective_visibility(), Visibility::kEmbedder));
  ONCELOG_TRY(check_known("on_damage", options.on_damage, OnDamage::kCut));
  return check_known("on_holed_tail", options.on_holed_tail, OnHoledTail::kFail);
}

}  // namespace

Status validate(const LogOptions& options) {
  for (const NumberOption& option : kNumbers) {
    const std::int64_t value = options.*option.member;
    if (value < option.min || value > option.max) {
      return bad_option(option.name, std::to_string(value),
                        std::to_string(option.min) + ".." + std::to_string(option.max));
    }
  }
  const double ratio = options.min_cleanable_dirty_ratio;
  if (!(ratio >= 0 && ratio <= 1)) return bad_option(kDirtyRatio, ratio_text(ratio), "0..1");
  if (options.min_compaction_lag_ms > options.max_compaction_lag_ms) {
    return bad_option("min.compaction.lag.ms", std::to_string(options.min_compaction_lag_ms),
                      "at most max.compaction.lag.ms");
  }
  if (!options.cleanup_delete && !options.cleanup_compact) {
    return bad_option("cleanup.policy", "empty", "a list of delete and compact");
  }
  if (options.remote_storage_enable && options.cleanup_compact)
    return bad_option("cleanup.policy", "compact", "delete, which remote.storage.enable needs");
  if (options.user_data.size() > kUserDataBytesMax) {
    return bad_option(kUserDataSetting, std::to_string(options.user_data.size()) + " bytes long",
                      "at most " + std::to_string(kUserDataBytesMax));
  }
  return check_choices(options);
}

Status apply_config(LogOptions& options, const std::map<std::string, std::string>& config) {
  LogOptions changed = options;
  for (const auto& [name, value] : config)
    ONCELOG_TRY(set_option(changed, name, value));
  ONCELOG_TRY(validate(changed));
  options = changed;
  return {};
}

std::map<std::string, std::string> stored_config(const LogOptions& options) {
  std::map<std::string, std::string> config;
  const LogOptions defaults;
  for (const NumberOption& option : kNumbers) {
    if (!option.omits_default || options.*option.member != defaults.*option.member)
      config.emplace(option.name, std::to_string(options.*option.member));
  }
  for (const auto& [name, member] : kTieringSwitches) {
    if (options.*member) config.emplace(name, "true");
  }
  if (!options.user_data.empty()) config.emplace(kUserDataSetting, options.user_data);
  config.emplace(kDirtyRatio, ratio_text(options.min_cleanable_dirty_ratio));
  config.emplace(kCompressionLevel, std::to_string(options.compression_level));
  config.emplace(kProducersMax, std::to_string(options.producers_max));
  std::string& policy = config["cleanup.policy"];
  if (options.cleanup_compact) policy = "compact";
  if (options.cleanup_delete) policy += policy.empty() ? "delete" : ",delete";
  std::string& compression = config["compression.type"] = "producer";
  for (const auto& [name, codec] : kCodecs) {
    if (options.compression == codec) compression = name;
  }
  config["message.timestamp.type"] =
      options.timestamp_type == TimestampType::kCreateTime ? "CreateTime" : "LogAppendTime";
  return config;
}

}  // namespace oncelog
