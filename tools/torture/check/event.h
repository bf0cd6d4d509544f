// A request to a log or its response. The model of the log workload learns only from these.
//
// A workload reports events in order, either to a History or through a channel or file that
// survives its crash. A request is reported before the engine sees it, and a response after the
// caller has it. So any prefix of the events has every request that may have taken effect, and no
// acknowledgement that was not given.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog::torture {

/// Identifies the partition "t-<number>".
using LogNumber = std::uint8_t;
inline constexpr LogNumber kLogsMax = 16;

/// Identifies one submission, across all processes of a run. A retry gets a new number.
using BatchNumber = std::uint64_t;

enum class BatchKind : std::uint8_t { kData, kCommit, kAbort };

struct Event {
  enum class Kind : std::uint8_t {
    kOpened,        ///< a process has opened `log` with `durability` and `visibility`
    kSubmitted,     ///< `batch` is handed to the log
    kAcknowledged,  ///< `batch` is at `offset`, with this `durability`
    kRefused,       ///< `batch` was rejected, and is certainly not stored
    kFailed,        ///< `batch` failed, and may or may not be stored
    kTruncating,    ///< request to truncate to `offset`, which is not below the log start
    kTruncated,
    /// Request to raise the log start to at most `offset`. For retention, at least the last
    /// `second` bytes of batches are kept.
    kDeleting,
    kDeleted,     ///< the log start is at `offset`
    kFlushed,     ///< everything acknowledged so far is durable
    kShown,       ///< readers saw: log start `offset`, high watermark `second`, LSO `third`
    kClosed,      ///< the log was closed cleanly
    kRestarting,  ///< request to delete all records and continue at `offset`
    kRestarted,
    /// From now on, aborted and superseded records below `offset` may be removed.
    kCompacting,
    kCompacted,
  };
  Kind kind = Kind::kOpened;
  LogNumber log = 0;
  BatchKind batch_kind = BatchKind::kData;
  bool transactional = false;
  bool duplicate = false;  ///< kAcknowledged: a retry, `offset` is the original's
  Durability durability = Durability::kDurable;
  Visibility visibility = Visibility::kDurable;
  ProducerEpoch epoch = kNoProducerEpoch;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  Sequence base_sequence = kNoSequence;
  std::int32_t records = 0;
  std::uint32_t bytes = 0;  ///< of the whole batch
  BatchNumber batch = 0;
  std::uint64_t content = 0;  ///< content_of the batch
  ProducerId producer_id = kNoProducerId;
  Offset offset = kNoOffset;
  Offset second = kNoOffset;
  Offset third = kNoOffset;
  TimestampMs timestamp = kNoTimestamp;  ///< largest of the batch

  friend bool operator==(const Event&, const Event&) = default;
};

inline constexpr std::size_t kEventBytes = 88;
using EncodedEvent = std::array<std::byte, kEventBytes>;
EncodedEvent encode(const Event& event);
/// Decodes the first event. Returns nothing if it is incomplete, as after a crash of its writer.
std::optional<Event> decode(std::span<const std::byte> bytes);

/// A hash of a batch from its CRC (byte 17) on, which does not depend on where it is stored. Only
/// retries share a hash, so stale bytes never look right. A log that rewrites batches, for log
/// append time or another codec, cannot be checked. Returns 0 if the bytes are too short for a
/// batch.
std::uint64_t content_of(std::span<const std::byte> batch);

/// The kSubmitted event of a valid batch. The caller sets its members `log` and `batch`.
Event submission_of(std::span<const std::byte> batch);

/// The key of all records of a producer. There are few keys, so that compaction has work, and the
/// model can derive the key from an event.
constexpr int key_of(ProducerId producer) noexcept {
  return static_cast<int>((producer + 1) % 3);
}

/// Takes events; called by the thread on which they happened.
class EventSink {
 public:
  virtual ~EventSink() = default;
  virtual void record(const Event& event) = 0;

 protected:
  EventSink() = default;
  EventSink(const EventSink&) = default;
  EventSink& operator=(const EventSink&) = default;
};

}  // namespace oncelog::torture
