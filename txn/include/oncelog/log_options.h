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

/// A field that is left at its default does not count as explicitly set, and neither does such a
/// value in C's `oncelog_store_create_logs`. To set a default value explicitly, pass it by name.
struct LogOptions {
  /// segment.bytes, 14..2^31-1: roll size. A segment also rolls before an offset that is 2^31 or
  /// more past its base.
  std::int64_t segment_bytes = 1073741824;
  /// segment.ms, >= 1: roll by record timestamps. With "delete" in cleanup.policy, a shorter
  /// retention.ms rolls earlier, but not within an hour. That time is derived and not stored.
  std::int64_t segment_ms = 604800000;
  std::int64_t segment_jitter_ms = 0;  ///< segment.jitter.ms, >= 0
  /// segment.index.bytes, 4..2^31-1. It cannot change while the log is open.
  std::int64_t segment_index_bytes = 10485760;
  std::int64_t index_interval_bytes = 4096;   ///< index.interval.bytes, 0..2^31-1
  std::int64_t message_bytes_max = 1048588;   ///< max.message.bytes, 0..2^31-1: a stored batch
  std::int64_t flush_messages = kUnlimited;   ///< flush.messages, >= 1
  std::int64_t flush_ms = kUnlimited;         ///< flush.ms, >= 0
  std::int64_t retention_ms = -1;             ///< retention.ms, -1: none
  std::int64_t retention_bytes = -1;          ///< retention.bytes, -1: none
  std::int64_t file_delete_delay_ms = 60000;  ///< file.delete.delay.ms, >= 0
  bool cleanup_delete = true;                 ///< cleanup.policy has "delete"
  bool cleanup_compact = false;               ///< cleanup.policy has "compact": keys required
  std::optional<Codec> compression = {};      ///< compression.type; nullopt: the producer's
  int compression_level = 0;                  ///< 0: the codec's default
  /// message.timestamp.type
  TimestampType timestamp_type = TimestampType::kCreateTime;
  std::int64_t timestamp_before_max_ms = kUnlimited;  ///< message.timestamp.before.max.ms, >= 0
  std::int64_t timestamp_after_max_ms = 3600000;      ///< message.timestamp.after.max.ms, >= 0
  std::int64_t producer_expiration_ms = 86400000;     ///< producer.id.expiration.ms, >= 1
  /// producers.max: above this, the oldest idle producers are evicted.
  std::size_t producers_max = 5'000'000;
  /// transaction.partition.verification.enable: a transaction's first batch needs a guard. Opening
  /// a coordinator turns it on.
  bool txn_verification = false;

  double min_cleanable_dirty_ratio = 0.5;  ///< min.cleanable.dirty.ratio, 0..1: due above it
  /// min.compaction.lag.ms, from 0 to the maximum lag: younger segments are not compacted.
  std::int64_t min_compaction_lag_ms = 0;
  /// max.compaction.lag.ms, >= 1: compaction is due at this age. It also caps the roll time.
  std::int64_t max_compaction_lag_ms = kUnlimited;
  /// delete.retention.ms, >= 0: how long tombstones and markers outlast their first compaction.
  std::int64_t delete_retention_ms = 86400000;
  /// log.cleaner.dedupe.buffer.size, >= 1024: the key map of one pass, with 24 bytes per key and a
  /// load of 80%. Keys that do not fit are left to the next pass.
  std::int64_t cleaner_memory_bytes_max = 128 << 20;
  /// log.cleaner.io.max.bytes.per.second, read and written together. >= 1024.
  std::int64_t cleaner_bytes_per_second_max = kUnlimited;

  Durability durability = Durability::kDurable;
  std::optional<Visibility> visibility = {};  ///< nullopt: follows `durability`
  /// With kFail and kCut, a tiered log sets corrupt segments aside if they are uploaded, and opens.
  OnDamage on_damage = OnDamage::kFail;
  OnHoledTail on_holed_tail = OnHoledTail::kCut;
  /// Maximum bytes of batches written but not synced, >= 4096; a larger append is written and
  /// synced in pieces. Bounds the tail that a crash can leave incomplete. Ignored with
  /// Durability::kWritten.
  std::int64_t unsynced_bytes_max = 8 << 20;
  /// Number of durable commits, >= 0, after which a segment is zero-filled ahead to make small
  /// commits cheaper. Use kUnlimited (never) on copy-on-write file systems.
  std::int64_t zero_ahead_commits = 64;
  /// The memory for queued appends, >= 4096. Each counts with its batch and 512 bytes. Beyond it,
  /// a blocking append waits, and one with a callback fails with kBusy. `oncelog serve` stores no
  /// limit unless the topic sets one.
  std::int64_t queue_bytes_max = 64 << 20;
  /// Maximum decompressed size of one batch in append validation, >= 1.
  std::int64_t decompressed_bytes_max = 128LL << 20;
  /// Declares that only this store has changed the log since it was last open. Opening then reports
  /// as corruption what Kafka could otherwise have done, such as a missing first segment.
  /// OnDamage::kCut cannot repair that, and fails. For replicas; see
  /// docs/guides/replication.md#corrupt-replicas.
  ///
  /// It needs `StoreOptions::verify_identity`. After Kafka or another program has used the
  /// directory, open the logs once without this option, and call `Store::checkpoint`.
  bool sole_writer = false;
  /// Keeps hashes of recent batches; see docs/guides/replication.md#pipelining-produce-requests.
  /// A batch before the producer's last five is then a duplicate if its epoch, uncompressed records
  /// and timestamps equal the original's. Otherwise it fails with kOutOfOrderSequence. A matching
  /// hash suffices even if the original has been deleted.
  ///
  /// - The log keeps the hashes of its newest 512 batches with sequences, and of each producer's
  ///   last five batches in each of its last eight leader epochs. Beyond 65,536 it drops the
  ///   oldest. They take about 30 KiB of memory and of the sidecar with a few producers, and at
  ///   most 3.2 MiB.
  /// - A replica has none for batches that it never received, or stored with this option off.
  ///   Backups have none.
  /// - The hashes outlast restarts, truncations and deletions, except a deletion on a full disk
  ///   that is followed by a crash. Without its sidecar, as after a crash during a truncation, the
  ///   log rebuilds them from its last 128 MiB.
  /// - Replica appends and recovery do not decompress a batch. The log hashes it when its sequence
  ///   arrives again, or before a deletion or compaction removes it. If it is unreadable then, or
  ///   its hash is lost in a crash, its retries get kBusy, unless it is among the last five.
  bool duplicate_search = false;

  /// remote.storage.enable: upload sealed segments to `StoreOptions::remote`. retention.ms and
  /// retention.bytes then apply to both tiers together. Not for compacted or internal topics.
  bool remote_storage_enable = false;
  /// local.retention.ms, >= -2: when to delete an uploaded segment locally; -1, -2: retention.ms
  std::int64_t local_retention_ms = -2;
  std::int64_t local_retention_bytes = -2;  ///< local.retention.bytes, likewise
  /// remote.log.copy.disable: upload nothing more, and ignore the local limits
  bool remote_copy_disable = false;
  /// remote.log.delete.on.disable: allows turning remote.storage.enable off, which deletes the
  /// records that are only in the bucket
  bool remote_delete_on_disable = false;

  /// user.data: up to 4,096 bytes of any value, which are stored with the log and not interpreted.
  ///
  /// - Set it in `NewLog::options` or `OpenLogOptions::config` to store it atomically with a new
  ///   log. A later change rewrites and syncs the settings file, is not atomic with an append, and
  ///   fails with kDiskFull on a full disk.
  /// - A call that replaces all options keeps the stored bytes if this is empty. To remove them,
  ///   set the empty value explicitly, as in `configure({{"user.data", ""}})`.
  /// - Moves and backups copy the bytes. Replication, a restore from a bucket and `oncelog migrate`
  ///   do not. They are lost if an open replaces a corrupt settings file.
  /// - A new partition does not inherit them. A value in `TopicOptions::config` replaces those of
  ///   all the topic's partitions at every start.
  /// - `oncelog serve` keeps them, omits them from DescribeConfigs and rejects them in
  ///   AlterConfigs.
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
/// unchanged.
///
/// These names are accepted, but have no effect: compression.gzip.level, compression.lz4.level,
/// compression.zstd.level, preallocate, min.insync.replicas, unclean.leader.election.enable,
/// producer.id.expiration.check.interval.ms, transaction.max.timeout.ms,
/// log.flush.scheduler.interval.ms, log.retention.check.interval.ms and
/// log.flush.offset.checkpoint.interval.ms.
///
/// Errors:
/// - kInvalidArgument: a name is unknown or a value is invalid.
Status apply_config(LogOptions& options, const std::map<std::string, std::string>& config);

/// The settings that are stored with a log, by the names of `apply_config`. These options last only
/// until the log is closed, and are not stored: durability, visibility, on_damage, on_holed_tail,
/// txn_verification, sole_writer and duplicate_search. The five settings of tiered storage are
/// included only if they differ from their defaults, and user.data only if it is not empty. Its
/// value is not escaped.
std::map<std::string, std::string> stored_config(const LogOptions& options);

}  // namespace oncelog
