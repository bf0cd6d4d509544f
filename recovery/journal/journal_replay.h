// Replays a journal left by a crash into the segment files, before any log of the data directory is
// opened.
//
// After a crash, segments may lack acknowledged batches that the journal has. Entries are
// replayed in order. Each one that no later entry voids is written to its position unless the
// device has it: a failed sync may have left equal bytes only in the page cache. The files are
// then synced, here or by the caller. The journal's bytes do not change, so replay can restart
// after a crash at any step; the caller removes it once everything is durable. See
// docs/internals/recovery.md#replay.
//
// Only the log's content decides whether an entry is written. A different valid batch is never
// overwritten, whoever wrote it. So if Kafka has opened the directory first, the entries that
// continue its logs are restored, and the others are set aside. Clean-shutdown markers and recovery
// points play no part, because a file copy or a failed write can leave them outdated.
//
// A failed sync can drop a truncation, so recovery normally truncates a log's last segment to its
// present size again. It omits that if the replay has extended and synced the segment, which sets
// the size too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "recovery/plan/recover.h"
#include "storage/journal/journal_file.h"
#include "storage/journal/journal_format.h"
#include "storage/journal/journal_loss.h"

namespace oncelog {

/// The result of replaying one log's entries.
struct ReplayedLog {
  TopicPartition name;
  /// All offsets below it were acknowledged or synced, so it raises the durable floor D.
  Offset durable_end = 0;
  std::string note;  ///< for the recovery report; may be empty
  /// The entries that do not fit the log and were saved in oncelog-damaged-*. The caller records
  /// them as a loss.
  std::optional<DamageFinding> set_aside;
  /// The written entries continue the log's recovery point without a gap up to this offset.
  Offset contiguous_end = 0;
  ExtendedSegment extended = {};  ///< the last one, if any
};

/// Adds a log's `ReplayedLog::durable_end` to its checkpoints. A clean shutdown saves the log end
/// as the recovery point, so a marker does not cover a log that the journal has taken further.
void add_journal_end(CheckpointedState& checkpointed, Offset durable_end);

/// Recovery repeats the writes and the truncation that a failed sync may have dropped. This removes
/// those from the plan that the replay has just made. REQUIRES: it has synced the log's segments.
void trust_synced_replay(RecoveryPlan& plan);

struct JournalReplay {
  bool found = false;             ///< there was a journal
  std::vector<ReplayedLog> logs;  ///< in the order of their first entries
  std::vector<std::string> notes;
  /// The journal must be kept, and no log truncated, until these files are synced through these
  /// handles. Each was opened before it was written, so its sync reports every failed write.
  std::vector<std::shared_ptr<File>> unsynced;
  std::int64_t bytes_read = 0;
  std::int64_t bytes_written = 0;
  std::vector<JournalNumber> journals;  ///< those that were found
  std::vector<JournalLoss> losses;      ///< for the caller to record
  std::set<TopicPartition> left_out;    ///< by `JournalReplayOptions::topics`, with live entries
  bool is_repeatable = true;  ///< another replay would decide the same after the logs were opened
};

/// Runs task(0) to task(count - 1), concurrently if threads are available.
using InParallel =
    std::function<void(std::size_t count, const std::function<void(std::size_t)>& task)>;

/// The offsets of a closed log that are acknowledged, but durable only in a running journal.
struct UnsyncedOffsets {
  Offset begin = 0;
  Offset end = 0;
};

struct JournalReplayOptions {
  /// The most files to leave unsynced; with 0, everything is durable on return. All are synced if
  /// another replay could decide differently once the logs have been opened.
  std::size_t unsynced_files_max = 0;
  InParallel in_parallel = {};  ///< null: run sequentially
  /// The logs and offsets to replay; empty: all.
  std::map<JournalLogName, UnsyncedOffsets> only = {};
  /// For a journal that is in use; see `JournalReader::open`.
  std::optional<JournalHeader> frames = {};
  std::optional<JournalNumber> journal = {};  ///< one journal; none: all
  /// Rewrites the header and the last frame before they are used. If the frame's sync failed, it
  /// may be only in the page cache, and a power loss would leave some of its entries in segments
  /// and lose the others.
  bool rewrites_last_writes = false;
  /// Whether a log has no directory although it was not deleted, so that its entries are a loss.
  std::function<bool(const TopicPartition&)> has_vanished = {};
  /// Lets many files share one syncfs. REQUIRES: the store runs no other syncfs until the replay
  /// returns, because either one could consume the other's error.
  bool may_sync_file_system = false;
  /// An unreadable frame counts as corrupt, and an unreadable header is kDamaged.
  bool skips_unreadable = false;
  /// Lets threads of its own read the segments of many logs together, through io_uring.
  bool merges_reads = false;
  /// Called when a log cannot be written or synced. If it returns true, the replay continues
  /// without that log and omits it from the result; otherwise it fails.
  std::function<bool(const TopicPartition&, const Error&)> skip_failed_log = {};
  /// Called when a segment does not fit on the disk. If it returns true, the write is repeated.
  std::function<bool()> free_space = {};
  /// If set, only the logs of these topics are written.
  std::optional<std::set<std::string>> topics = {};
  /// Called before a log's first entry is written. An error counts as a failure of that log.
  std::function<Status(const TopicPartition&)> claim_log = {};
  /// Called after each chunk, with the bytes of the journal's frames so far.
  std::function<void(std::int64_t)> on_progress = {};
};

/// Replays the journals in `data_dir`, if any. Their order does not matter, because no log has
/// entries in two of them (J8). Errors: kDamaged for an invalid header or entry; I/O errors.
Result<JournalReplay> replay_journal(
    FileSystem& files, const std::string& data_dir,
    const std::function<CheckpointedState(const TopicPartition&)>& checkpointed_of,
    const JournalReplayOptions& options = {});

}  // namespace oncelog
