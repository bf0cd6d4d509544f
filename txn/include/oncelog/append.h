// Options and result of `Log::append`.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "oncelog/log_state.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct AppendOptions {
  AppendOrigin origin = AppendOrigin::kClient;
  /// Raises the log's durability for this append; it cannot lower it.
  std::optional<Durability> durability = {};
  /// For clients and coordinators, the expected leader epoch of the log. For replicas, the first
  /// batch with a newer epoch and all later batches are dropped.
  std::optional<LeaderEpoch> leader_epoch = {};
  VerificationToken guard = 0;  ///< from `start_verification`; 0: none
  int transaction_version = 1;  ///< for markers: version 2 requires a bumped producer epoch
  /// For the form with a callback: a worker validates a batch that needs a codec, or a replica's
  /// append of over 256 KiB. Later appends, flushes, truncations and epoch changes of the log wait.
  /// Batches that decompress to more than 8 MiB share a single worker, which bounds their memory.
  bool validate_in_background = false;
  /// Append only if the log ends here, so that the first record gets this offset. The end counts
  /// markers, aborted records and the appends that are accepted but not yet acknowledged, so it is
  /// not a count of events. A duplicate succeeds whatever the end is. Otherwise the append fails
  /// with kBusy while a transaction is undecided in the log. A mismatch fails with kOffsetConflict
  /// once the earlier appends have settled, and `Error::offset` is the end after those.
  ///
  /// Only a log's sole writer may pipeline such appends: if the first fails, another writer's
  /// records can make the second match.
  std::optional<Offset> expected_offset = {};
};

struct AppendResult {
  Offset first_offset = kNoOffset;
  Offset last_offset = kNoOffset;
  bool duplicate = false;                      ///< a retry: the offsets are those of the original
  bool durable = false;                        ///< synced before the acknowledgement
  TimestampMs log_append_time = kNoTimestamp;  ///< with LogAppendTime, else -1
  Offset log_start = 0;
};

using AppendCallback = std::function<void(Result<AppendResult>)>;

}  // namespace oncelog
