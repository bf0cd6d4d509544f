// The broker settings that supply defaults for topic settings.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace oncelog::tools {

/// Kafka's default of retention.ms. A member of a cluster has it too, to agree with Java replicas.
inline constexpr std::int64_t kKafkaRetentionMs = 604'800'000;

struct BrokerSynonym {
  std::string_view topic_name;
  std::string_view broker_name;
  std::int64_t factor = 1;  ///< converts the broker setting's unit to the topic setting's
};

/// Among the synonyms of one topic setting, the first takes precedence.
inline constexpr auto kBrokerSynonyms = std::to_array<BrokerSynonym>({
    {"cleanup.policy", "log.cleanup.policy"},
    {"compression.gzip.level", "compression.gzip.level"},
    {"compression.lz4.level", "compression.lz4.level"},
    {"compression.type", "compression.type"},
    {"compression.zstd.level", "compression.zstd.level"},
    {"delete.retention.ms", "log.cleaner.delete.retention.ms"},
    {"file.delete.delay.ms", "log.segment.delete.delay.ms"},
    {"flush.messages", "log.flush.interval.messages"},
    {"flush.ms", "log.flush.interval.ms"},
    {"index.interval.bytes", "log.index.interval.bytes"},
    {"local.retention.bytes", "log.local.retention.bytes"},
    {"local.retention.ms", "log.local.retention.ms"},
    {"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
    {"max.message.bytes", "message.max.bytes"},
    {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
    {"message.timestamp.type", "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
    {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
    {"preallocate", "log.preallocate"},
    {"retention.bytes", "log.retention.bytes"},
    {"retention.ms", "log.retention.ms"},
    {"retention.ms", "log.retention.minutes", 60'000},
    {"retention.ms", "log.retention.hours", 3'600'000},
    {"segment.bytes", "log.segment.bytes"},
    {"segment.index.bytes", "log.index.size.max.bytes"},
    {"segment.jitter.ms", "log.roll.jitter.ms"},
    {"segment.jitter.ms", "log.roll.jitter.hours", 3'600'000},
    {"segment.ms", "log.roll.ms"},
    {"segment.ms", "log.roll.hours", 3'600'000},
});

}  // namespace oncelog::tools
