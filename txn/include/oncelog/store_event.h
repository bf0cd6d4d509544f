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
    kDamaged,          ///< corruption or a loss of records was found
    kDiskFull,         ///< a log or data directory ran out of space
    kFailed,           ///< a log, or a background task of a log, failed with an I/O error
    kSpaceReturned,    ///< a data directory that was full accepts appends again
    kDirectoryFailed,  ///< the logs of a data directory are offline until the store is reopened
    kMoved,            ///< a log was moved to another data directory
    kSegmentsDeleted,  ///< retention deleted segments; the message gives their offsets and size
    /// The shared journal of a data directory is unusable. Appends remain durable, because each log
    /// syncs its own segment instead.
    kJournalFailed,
    kCompacted,  ///< compaction removed records; the message gives their number and offset range
    /// A transaction timed out, or a setting has no effect, was not stored, or shortens retention.
    /// Also reported if a producer drops unsent records, and once if many busy logs use
    /// `CommitStrategy::kPerLog`.
    kWarning,
    kUploaded,      ///< segments were added to the bucket; the message gives their offsets and size
    kRemoteFailed,  ///< an upload or download failed, and is retried
    /// The bucket's manifest contradicts the log, which therefore uploads nothing and keeps its
    /// local segments.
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
