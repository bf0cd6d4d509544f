// Per-log options, modelled on Kafka's topic configuration; see
// docs/reference/configuration.md#log-options. Most are stored with the log; see `stored_config`.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>

#include "oncelog/cxx20.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

inline constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

struct LogOptions {
  std::int64_t segment_bytes = 1073741824;  ///< segment.bytes, 14..2^31-1: roll size
  /// segment.ms, >= 1: roll by record timestamps. With "delete" in cleanup.policy, a shorter
  /// retention.ms rolls earlier, but not within an hour.
  std::int64_t segment_ms = 604800000;
  std::int64_t segment_jitter_ms = 0;           ///< segment.jitter.ms, >= 0
  std::int64_t segment_index_bytes = 10485760;  ///< segment.index.bytes, >= 4
  std::int64_t index_interval_bytes = 4096;     ///< index.interval.bytes, >= 0
  std::int64_t message_bytes_max = 1048588;     ///< max.message.bytes: one batch as stored
  std::int64_t flush_messages = kUnlimited;     ///< flush.messages, >= 1
  std::int64_t flush_ms = kUnlimited;           ///< flush.ms, >= 0
  std::int64_t retention_ms = -1;               ///< retention.ms, -1: none
  std::int64_t retention_bytes = -1;            ///< retention.bytes, -1: none
  std::int64_t file_delete_delay_ms = 60000;    ///< file.delete.delay.ms, >= 0
  bool cleanup_delete = true;                   ///< cleanup.policy has "delete"
  bool cleanup_compact = false;                 ///< cleanup.policy has "compact": keys required
  std::optional<Codec> compression = {};        ///< compression.type; nullopt: the producer's
  int compression_level = 0;                    ///< 0: the codec's default
  TimestampType timestamp_type = TimestampType::kCreateTime;  ///< message.timestamp.type
  std::int64_t timestamp_before_max_ms = kUnlimited;          ///< message.timestamp.before.max.ms
  std::int64_t timestamp_after_max_ms = 3600000;              ///< message.timestamp.after.max.ms
  std::int64_t producer_expiration_ms = 86400000;             ///< producer.id.expiration.ms
  std::size_t producers_max = 5'000'000;  ///< above this, the oldest idle ones are evicted
  bool txn_verification = false;          ///< transaction.partition.verification.enable

  double min_cleanable_dirty_ratio = 0.5;  ///< min.cleanable.dirty.ratio, 0..1: due above it
  std::int64_t min_compaction_lag_ms = 0;  ///< min.compaction.lag.ms: minimum age to compact
  std::int64_t max_compaction_lag_ms = kUnlimited;  ///< max.compaction.lag.ms; caps roll time
  std::int64_t delete_retention_ms = 86400000;      ///< delete.retention.ms: of tombstones, markers
  /// log.cleaner.dedupe.buffer.size, >= 1024: the key map of one pass, with 24 bytes per key and a
  /// load of 80%. Keys that do not fit are left to the next pass.
  std::int64_t cleaner_memory_bytes_max = 128 << 20;
  /// log.cleaner.io.max.bytes.per.second, read and written together. >= 1024.
  std::int64_t cleaner_bytes_per_second_max = kUnlimited;

  Durability durability = Durability::kDurable;
  std::optional<Visibility> visibility = {};  ///< nullopt: follows `durability`
  /// With kFail and kCut, a tiered log sets damaged segments aside if they are uploaded, and opens.
  OnDamage on_damage = OnDamage::kFail;
  OnHoledTail on_holed_tail = OnHoledTail::kCut;
  /// Maximum bytes of batches written but not synced, >= 4096; a larger append is written and
  /// synced in pieces. Bounds the tail that a crash can leave incomplete. Ignored with
  /// Durability::kWritten.
  std::int64_t unsynced_bytes_max = 8 << 20;
  /// Number of durable commits, >= 0, after which a segment is zero-filled ahead to make small
  /// commits cheaper. Use kUnlimited (never) on copy-on-write file systems.
  std::int64_t zero_ahead_commits = 64;
  /// Bytes of appends waiting to be written before callers get kBusy (or wait). >= 4096.
  std::int64_t queue_bytes_max = 64 << 20;
  /// Maximum decompressed size of one batch in append validation.
  std::int64_t decompressed_bytes_max = 128LL << 20;
  /// Declares that only this store has changed the log since it was last open. Opening then reports
  /// as corruption what Kafka could otherwise have done, such as a missing first segment.
  /// OnDamage::kCut cannot repair that, and fails. For replicas; see
  /// docs/guides/replication.md#damaged-replicas.
  bool sole_writer = false;
  /// Keeps hashes of recent batches. A batch before the producer's last five is then a duplicate if
  /// its records equal the original's; see docs/guides/replication.md#flushing-concurrently.
  bool duplicate_search = false;

  /// remote.storage.enable: upload sealed segments to `StoreOptions::remote`. retention.ms and
  /// retention.bytes then apply to both tiers together. Not for compacted or internal topics.
  bool remote_storage_enable = false;
  /// local.retention.ms: when to delete an uploaded segment locally; -1, -2: retention.ms
  std::int64_t local_retention_ms = -2;
  std::int64_t local_retention_bytes = -2;  ///< local.retention.bytes, likewise
  /// remote.log.copy.disable: upload nothing more, and ignore the local limits
  bool remote_copy_disable = false;
  /// remote.log.delete.on.disable: allows turning remote.storage.enable off, which deletes the
  /// records that are only in the bucket
  bool remote_delete_on_disable = false;

  /// user.data: up to 4,096 bytes of any value, which are stored with the log and not interpreted.
  /// A call that replaces all options keeps the stored bytes if this is empty. To remove them, name
  /// the setting, as in `configure({{"user.data", ""}})`.
  std::string user_data = {};

  Visibility effective_visibility() const {
    if (visibility) return *visibility;
    return durability == Durability::kDurable ? Visibility::kDurable : Visibility::kWritten;
  }
};

/// Checks all options.
///
/// Errors:
/// - kInvalidArgument: a value is out of range; the message gives its Kafka name and range.
Status validate(const LogOptions& options);

/// Sets options by their Kafka names, e.g. "segment.bytes" -> "1500". After an error `options` is
/// unchanged. Some names have no effect; see docs/reference/configuration.md#ignored-names.
///
/// Errors:
/// - kInvalidArgument: a name is unknown or a value is invalid.
Status apply_config(LogOptions& options, const std::map<std::string, std::string>& config);

/// The settings that are stored with a log, by the names of `apply_config`. These options belong to
/// one opening and are not stored: durability, visibility, on_damage, on_holed_tail,
/// txn_verification, sole_writer and duplicate_search. The five settings of tiered storage are
/// included only if they differ from their defaults, and user.data only if it is not empty. Its
/// value is not escaped.
std::map<std::string, std::string> stored_config(const LogOptions& options);

}  // namespace oncelog
