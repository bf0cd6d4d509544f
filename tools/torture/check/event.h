// One thing that a torture world was asked or that it answered; the oracle knows nothing else.
//
// A workload reports events in the order in which they happened. In one process they go straight to
// a History; a writer that will be killed, or whose disk loses power, sends them encoded to where
// they survive. A submission is reported before the engine sees it and an answer when the caller
// has it, so that a history cut anywhere never promises too little of what was submitted nor too
// much of what was answered.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog::torture {

/// Which partition of the world: "t-<number>".
using LogNumber = std::uint8_t;
inline constexpr LogNumber kLogsMax = 16;

/// Names one submission; rises by one in a world, also over its lives. A retry is a submission of
/// its own.
using BatchNumber = std::uint64_t;

enum class BatchKind : std::uint8_t { kData, kCommit, kAbort };

struct Event {
  enum class Kind : std::uint8_t {
    kOpened,        ///< a life began: `log` was opened with `durability` and `visibility`
    kSubmitted,     ///< `batch` is handed to the log
    kAcknowledged,  ///< `batch` is at `offset`; `durability` says what was promised of it
    kRefused,       ///< `batch` was answered with an error that promises it was not stored
    kFailed,        ///< `batch` was answered with an error that promises nothing
    kTruncating,    ///< everything from `offset` on is to go; unanswered. Not below the log start
    kTruncated,
    /// The log start is to move up to `offset` at most; unanswered. Retention too: then at least
    /// the last `second` bytes of batches stay.
    kDeleting,
    kDeleted,     ///< the log start is at `offset`
    kFlushed,     ///< everything acknowledged so far is durable
    kShown,       ///< readers saw: log start `offset`, high watermark `second`, LSO `third`
    kClosed,      ///< the log was closed cleanly
    kRestarting,  ///< everything is to go, and the log to begin anew at `offset`; unanswered
    kRestarted,
    /// From now on what aborted or later batches made useless below `offset` may be gone.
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
/// The event at the front of `bytes`. Nothing for what is no whole event: a writer may die in the
/// middle of one.
std::optional<Event> decode(std::span<const std::byte> bytes);

/// Names what a batch says, wherever it is stored: its bytes from the CRC (byte 17) on, so without
/// base offset, length, leader epoch and magic. Every batch of a world is different in it, so that
/// stale bytes never look right; only a retry is the same. A log that changes batches (log append
/// time, a codec of its own) cannot be checked. 0 for bytes that are too short to be a batch.
std::uint64_t content_of(std::span<const std::byte> batch);

/// The event of handing `batch`, a whole valid one, to a log: everything but `log` and `batch` is
/// read from its bytes.
Event submission_of(std::span<const std::byte> batch);

/// The key of all records of a producer's batches, or of those without producer: few for a log, so
/// that compaction finds something to do, and known from an event.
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
