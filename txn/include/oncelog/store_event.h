// The events that a store reports to its listener.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/types.h"

namespace oncelog {

/// An operational event, delivered to `StoreOptions::listener` on the thread that runs callbacks.
struct StoreEvent {
  enum class Kind : std::uint8_t {
    kRecovered,        ///< a log was opened; the message is its recovery report
    kRolled,           ///< a log rolled to a new segment
    kCut,              ///< recovery truncated the tail of a log
    kDamaged,          ///< corruption or lost records; reads report up to 16 places per log
    kDiskFull,         ///< a log or data directory ran out of space
    kFailed,           ///< a log, or a background task of a log, failed with an I/O error
    kSpaceReturned,    ///< a data directory that was full accepts appends again
    kDirectoryFailed,  ///< the logs of a data directory are offline until the store is reopened
    kMoved,            ///< a log was moved to another data directory
    kSegmentsDeleted,  ///< retention deleted segments; the message gives their offsets and size
    /// The shared journal of a data directory is unusable. Appends remain durable, because each log
    /// syncs its own segment instead. If the cause was a full disk, or failed logs whose entries
    /// filled the journal, it resumes without an event once that is fixed.
    kJournalFailed,
    kCompacted,  ///< compaction removed records; the message gives their number and offset range
    /// One of these:
    /// - A setting has no effect or was not stored.
    /// - A `LogOptions` shortened retention. A change by name, as in `Backend::open`, is silent.
    /// - Maintenance lacks space or descriptors, or the reserve is missing.
    /// - A transaction timed out, or a producer dropped unsent records.
    /// - An iteration of a shard took 250 ms of CPU time or more; at most once a minute.
    /// - Many busy logs use `CommitStrategy::kPerLog`; reported once.
    kWarning,
    kUploaded,      ///< segments were added to the bucket; the message gives their offsets and size
    kRemoteFailed,  ///< a request to the bucket failed, and is retried
    /// The bucket's manifest contradicts the log, which therefore uploads nothing and keeps its
    /// local segments. A single node may also refuse appends. Also reported if an outdated log has
    /// set its differing records aside, and continues.
    kRemoteDiverged,
  };
  Kind kind = Kind::kRecovered;
  TopicPartition log;  ///< the topic is empty for a data directory, which the message names
  std::string message;
  TimestampMs time_ms = kNoTimestamp;
};
/// Formats an event as one logfmt line without a newline:
/// `time=... level=info|warn|error event=cut log=orders-0 message="..."`.
std::string to_string(const StoreEvent& event);

}  // namespace oncelog
