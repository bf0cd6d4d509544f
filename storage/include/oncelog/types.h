// Basic types: offsets, producer identifiers and policies.
//
// Names ending in `_end` are exclusive, and names beginning with `last_` are inclusive.
//
// STABILITY  stable
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "oncelog/cxx20.h"

namespace oncelog {

/// A record's logical position in a partition, 0 .. 2^63-1. -1 means none.
using Offset = std::int64_t;
/// Milliseconds since the Unix epoch. -1 means none.
using TimestampMs = std::int64_t;
/// Id of an idempotent or transactional producer, >= 0. -1 means none.
using ProducerId = std::int64_t;
/// Epoch of a producer, 0 .. 32767. -1 means none.
using ProducerEpoch = std::int16_t;
/// Sequence number of a record of a producer, 0 .. 2^31-1, wrapping to 0. -1 means none.
using Sequence = std::int32_t;
/// Leader epoch of a partition, >= 0. -1 means unknown.
using LeaderEpoch = std::int32_t;
/// Epoch of a transaction coordinator (leader epoch of its log), >= 0. -1 means none.
using CoordinatorEpoch = std::int32_t;

inline constexpr Offset kNoOffset = -1;
inline constexpr TimestampMs kNoTimestamp = -1;
inline constexpr ProducerId kNoProducerId = -1;
inline constexpr ProducerEpoch kNoProducerEpoch = -1;
inline constexpr Sequence kNoSequence = -1;
inline constexpr LeaderEpoch kNoLeaderEpoch = -1;
inline constexpr CoordinatorEpoch kNoCoordinatorEpoch = -1;

/// Largest distance of an offset from its segment's base (indexes hold 31-bit relative offsets).
inline constexpr Offset kRelativeOffsetMax = 2147483647;
/// Largest size of a segment file: positions are 31 bits on disk.
inline constexpr std::int64_t kSegmentBytesMax = 2147483647;

/// Identifies a partition. `topic` has 1..249 characters of [a-zA-Z0-9._-] and is not "." or "..".
/// `partition` is not negative.
struct TopicPartition {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
  friend bool operator==(const TopicPartition&, const TopicPartition&) = default;
};

/// The directory name "<topic>-<partition>".
std::string to_string(const TopicPartition& name);

/// The compression codec of a batch, as stored in attribute bits 0-2.
enum class Codec : std::uint8_t { kNone = 0, kGzip = 1, kSnappy = 2, kLz4 = 3, kZstd = 4 };
std::string_view to_string(Codec codec) noexcept;

enum class TimestampType : std::uint8_t { kCreateTime = 0, kLogAppendTime = 1 };

/// The source of an append, which selects its checks; see
/// docs/reference/kafka-compatibility.md#append.
enum class AppendOrigin : std::uint8_t {
  kClient,       ///< full validation and duplicate detection; offsets are assigned
  kCoordinator,  ///< markers and offset commits: epoch checks, offsets assigned
  kReplica,      ///< offsets and epochs are kept; producer rules are not enforced
};

/// The guarantee that an acknowledgement gives.
enum class Durability : std::uint8_t {
  kWritten,  ///< in the page cache: survives a process crash
  kDurable,  ///< fsynced: survives a power loss
};

/// The source of the high watermark, which bounds what consumers can read.
enum class Visibility : std::uint8_t {
  kWritten,   ///< high watermark = written end
  kDurable,   ///< high watermark = durable end
  kEmbedder,  ///< set with `Log::set_high_watermark`, e.g. by a replication protocol
};

/// The upper bound of a fetch.
enum class Isolation : std::uint8_t {
  kReadUncommitted,  ///< up to the high watermark
  kReadCommitted,    ///< up to the last stable offset
  kLogEnd,           ///< up to the log end, including appends that can still fail
  kAcknowledged,     ///< up to `LogOffsets::acknowledged_end`: for the fetches of followers
  /// Up to `LogOffsets::unsynced_end`, so that followers flush concurrently with their leader. A
  /// log that discards a batch that was fetched at this level resigns its leadership; see
  /// docs/guides/replication.md#flushing-concurrently.
  kUnsynced,
};

/// How recovery handles corruption of durable data; see docs/internals/recovery.md#verdicts.
enum class OnDamage : std::uint8_t {
  kFail,      ///< opening the log fails with kDamaged
  kReadOnly,  ///< serve valid batches; fetching corrupt offsets returns kDamaged
  kCut,       ///< truncate like Kafka, saving the removed bytes in oncelog-damaged-* files
};

/// How recovery handles valid batches after an incomplete, unsynced write: save and truncate them,
/// or fail.
enum class OnHoledTail : std::uint8_t { kCut, kFail };

}  // namespace oncelog
