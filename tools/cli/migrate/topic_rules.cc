// Kafka's validation and retention rules, applied to statistics.
#include "tools/cli/migrate/topic_rules.h"

#include <algorithm>
#include <utility>

#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools::migrate {
namespace {

constexpr std::int64_t kMinuteMs = 60'000;
constexpr std::int64_t kHourMs = 60 * kMinuteMs;

bool expires_by(const Properties& config, const RecordStatistics& records, TimestampMs time) {
  const std::int64_t retention = integer_of(config, "retention.ms", -1);
  return has_cleanup_policy(config, "delete") && retention >= 0 &&
         records.oldest < time - retention;
}

bool exceeds_retention_bytes(const Properties& config, std::int64_t bytes) {
  const std::int64_t retention = integer_of(config, "retention.bytes", -1);
  return has_cleanup_policy(config, "delete") && retention >= 0 && bytes > retention;
}

}  // namespace

Properties topic_defaults_of(const Properties& broker) {
  Properties out;
  for (const char* const name :
       {"cleanup.policy", "retention.bytes", "segment.bytes", "message.timestamp.type",
        "message.timestamp.before.max.ms", "message.timestamp.after.max.ms",
        "message.timestamp.difference.max.ms"}) {
    if (const auto found = broker.find(text("log.{}", name)); found != broker.end())
      out[name] = found->second;
  }
  if (broker.contains("message.max.bytes"))
    out["max.message.bytes"] = broker.at("message.max.bytes");
  if (broker.contains("compression.type")) out["compression.type"] = broker.at("compression.type");
  for (const auto& [name, unit_ms] : {std::pair{"log.retention.hours", kHourMs},
                                      {"log.retention.minutes", kMinuteMs},
                                      {"log.retention.ms", 1}}) {
    if (!value_of(broker, name).empty())
      out["retention.ms"] = std::to_string(integer_of(broker, name, -1) * unit_ms);
  }
  return out;
}

std::int64_t batch_limit_of(const Properties& config) {
  return std::min(integer_of(config, "max.message.bytes", 1048588),
                  integer_of(config, "segment.bytes", INT32_MAX));
}

std::int64_t safe_batch_bytes_of(const Properties& config) {
  // Incompressible data grows when it is compressed: leave a sixteenth, and room for the framing.
  constexpr std::int64_t kCodecFramingBytes = 128;
  return std::max<std::int64_t>(batch_limit_of(config) * 15 / 16 - kCodecFramingBytes, 1);
}

std::vector<std::string> violated_limits(const Properties& config, const RecordStatistics& records,
                                         TimestampMs now) {
  std::vector<std::string> out;
  const auto report = [&](const char* name, const std::string& effect) {
    out.push_back(text("{}={} would {}", name, value_of(config, name), effect));
  };
  if (records.keyless > 0 && has_cleanup_policy(config, "compact"))
    report("cleanup.policy",
           text("reject {} without a key", count_text(records.keyless, "record")));
  if (expires_by(config, records, now))
    report("retention.ms",
           text("delete records, the oldest of which is from {}", utc_text(records.oldest)));
  const bool expands = value_of(config, "compression.type") == "uncompressed";
  const std::int64_t bytes =
      expands ? records.bytes : std::min(records.bytes, records.stored_bytes);
  if (exceeds_retention_bytes(config, bytes))
    report("retention.bytes", text("delete part of its {} bytes", bytes));
  for (const char* const name :
       {"message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"}) {
    if (records.oldest < now - integer_of(config, name, INT64_MAX))
      report(name, text("reject a record from {}", utc_text(records.oldest)));
  }
  for (const char* const name :
       {"message.timestamp.after.max.ms", "message.timestamp.difference.max.ms"}) {
    if (records.newest - now > integer_of(config, name, INT64_MAX))
      report(name, text("reject a record from {}", utc_text(records.newest)));
  }
  return out;
}

Properties overrides_during_copy(const Properties& config, const RecordStatistics& records,
                                 TimestampMs now) {
  Properties out;
  if (records.records == 0) return out;
  if (value_of(config, "message.timestamp.type") == "LogAppendTime")
    out["message.timestamp.type"] = "CreateTime";
  if (has_cleanup_policy(config, "compact")) {
    out["min.compaction.lag.ms"] = std::to_string(INT64_MAX);
    out["max.compaction.lag.ms"] = std::to_string(INT64_MAX);
  }
  // No record may expire, or become too old to be accepted, during a copy that takes this long.
  constexpr std::int64_t kLongestCopyMs = 72 * kHourMs;
  const TimestampMs latest_end = now + kLongestCopyMs;
  if (expires_by(config, records, latest_end)) out["retention.ms"] = "-1";
  for (const char* const name :
       {"message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"}) {
    if (records.oldest < latest_end - integer_of(config, name, INT64_MAX))
      out[name] = std::to_string(INT64_MAX);
  }
  // Batches that interrupted runs leave behind count towards any size limit.
  if (exceeds_retention_bytes(config, INT64_MAX)) out["retention.bytes"] = "-1";
  return out;
}

}  // namespace oncelog::tools::migrate
