// Recovers a partition directory and returns it as a LoadedLog.
//
// `analyse` only reads, and builds a plan. `apply` executes the plan durably and returns the loaded
// log. Read-only tools stop after the analysis. See docs/internals/recovery.md#opening-a-log.
//
// INVARIANTS  I8, I10. A truncation is durable before `apply` returns, unless the caller takes over
// the sync (RecoveryEffects::synced_later). After a crash at any step of `apply`, the directory
// opens with the same result.
// The sidecar is trusted unless another writer has opened the log. Before compaction or truncation
// removes batches, the log must therefore update or remove the sidecar.
// THREADS  any; one call per directory at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/recovery_report.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/leader_epoch_cache.h"
#include "index/offset_index.h"
#include "index/producer_state.h"
#include "index/sidecar.h"
#include "index/sidecar_file.h"
#include "index/text_files.h"
#include "index/time_index.h"
#include "index/txn_index.h"
#include "recovery/plan/verified_reader.h"
#include "storage/segment/log_walk.h"

namespace oncelog {

/// Decides what a load does about idle producers; see rule B in producer_recovery.h.
enum class LoadPurpose : std::uint8_t {
  kOpen,
  kMaintenance,  ///< by an offline tool, which does not know producer.id.expiration.ms
  kReload,       ///< of a running log, whose producers expire periodically
};

struct RecoverOptions {
  OnDamage on_damage = OnDamage::kFail;
  OnHoledTail on_holed_tail = OnHoledTail::kCut;
  std::int64_t index_interval_bytes = 4096;
  std::int64_t segment_index_bytes = 10485760;
  ProducerStateOptions producers;
  bool hashes_batches = false;  ///< add the scanned batches to the sidecar's RecentBatches
  TimestampMs now_ms = 0;       ///< see ReplayOptions
  Clock* clock = nullptr;       ///< times the phases; if null, all durations are 0
  bool sole_writer = false;     ///< see LogOptions
  LoadPurpose purpose = LoadPurpose::kOpen;
  bool was_closed_cleanly = false;  ///< by this store, so that no marker shows it
  bool is_compacted = false;        ///< by the log's settings
  bool is_tiered = false;           ///< likewise
  // What a running log knows and its files may not show, for a reload or a copy.
  std::vector<OngoingTxn> known_open = {};  ///< at the end of the files, or later
  bool are_others_ended = false;            ///< no marker will come for another transaction
  Offset complete_end = 0;                  ///< the files lack no batch below this offset
  /// Only for `load_read_only`. See recovery/analysis/trusted_segments.h.
  bool trusts_sealed_segments = false;
};

/// A segment file that the journal's replay has made longer.
struct ExtendedSegment {
  Offset base_offset = kNoOffset;
  std::int64_t size = 0;
  friend bool operator==(const ExtendedSegment&, const ExtendedSegment&) = default;
};

/// What the data directory's checkpoint files and journal record about one partition.
struct CheckpointedState {
  bool clean = false;                    ///< the clean-shutdown marker existed at startup
  std::optional<Offset> recovery_point;  ///< empty if the file or entry is missing or unreadable
  std::optional<Offset> log_start;
  std::optional<Offset> high_watermark;
  std::optional<Offset> journal_end;  ///< end of the acknowledged batches that journal replay found
  std::string journal_note;           ///< describes what the replay did to the log, if anything
  /// Treat data below `high_watermark` as durable, so that only OnDamage::kCut truncates it.
  bool protects_high_watermark = false;
  Offset log_start_max = 0;  ///< for `sole_writer`: the highest log start offset that oncelog set
  Offset gaps_end = 0;       ///< for `sole_writer`: no batch that follows a gap starts above it
  bool in_use = false;       ///< for offline readers: another process has the data directory open
  /// The segments below this offset are not read, but renamed to oncelog-damaged-*.
  Offset set_aside_below = 0;
  ExtendedSegment journal_extended = {};  ///< see ReplayedLog::extended
};

struct LoadedSegment {
  SidecarSegment summary;  ///< base, size, last offset, timestamps, header chain
  Offset next_offset = 0;  ///< last offset + 1, or base when empty
  std::string log_file;  ///< current name; ".log.swap" if a read-only load found an unfinished swap
  bool dirty = false;  ///< its indexes were rebuilt, or it needed a sync after an unclean shutdown
  /// Always set for the active (last) segment, and for a sealed one if they were rebuilt or it
  /// contains skipped corruption. Otherwise null, and read from their files on demand.
  std::unique_ptr<OffsetIndex> offset_index;
  std::unique_ptr<TimeIndex> time_index;
  std::unique_ptr<TxnIndex> txn_index;
};

struct LoadedLog {
  std::string directory;
  std::vector<LoadedSegment> segments;  ///< at least one; ascending; the last is active
  Offset log_start = 0;
  Offset log_end = 0;
  Offset last_stable_floor = 0;  ///< LSO with the high watermark at the log end
  Offset recovery_point = 0;     ///< everything below is durable with its derived files
  ProducerState producers;
  LeaderEpochCache epochs;
  std::optional<Uuid> topic_id;
  std::vector<Offset> snapshots;                         ///< valid snapshot files, ascending
  std::int64_t unsynced_bytes_max = kUnsyncedUnlimited;  ///< the sidecar's window W, if trusted
  /// The sidecar is trusted and kept, no other writer opened the log, and appends need no new one.
  bool sidecar_covers = false;
  /// Some producers got the current time. Unless that is saved, each crash renews them again.
  bool has_unsaved_times = false;
  bool is_start_from_sidecar = false;  ///< the data directory's checkpoint lacks `log_start`
  std::int64_t unsaved_bytes = 0;  ///< that the next recovery would scan again with that sidecar
  StoredSidecar stored_sidecar;
  bool may_lack_unsynced_tail = false;  ///< see RecoveryPlan
  bool unsynced = false;                ///< see RecoveryEffects::synced_later
  bool read_only = false;               ///< corruption was found with OnDamage::kReadOnly
  std::vector<DamagedRange> damaged;
  std::vector<DamagedRange> undecided;               ///< see RecoveryPlan
  std::optional<SegmentFault> unindexed_corruption;  ///< see RecoveryPlan
  RecoveryReport report;
};

/// The findings of the analysis and the changes that follow from them. Defined in plan.h.
struct RecoveryPlan;
struct RecoveryPlanDeleter {
  void operator()(RecoveryPlan* plan) const noexcept;
};
using RecoveryPlanPtr = std::unique_ptr<RecoveryPlan, RecoveryPlanDeleter>;

/// Changes no file. Errors: I/O errors; kDamaged if segments overlap, naming both.
Result<RecoveryPlanPtr> analyse(FileSystem& files, const std::string& directory,
                                const CheckpointedState& checkpointed,
                                const RecoverOptions& options);
/// The report and the actions that `apply` would produce, such as "write 00..55.index".
const RecoveryReport& report_of(const RecoveryPlan& plan);
std::vector<std::string> actions_of(const RecoveryPlan& plan);

/// The caller's part in `apply`.
struct RecoveryEffects {
  /// If set, called once before durable data is truncated. It must durably lower the checkpointed
  /// recovery point to the given offset.
  std::function<Status(Offset recovery_point)> before_truncation;
  /// The file system (FileStat::device) that the caller syncs before it uses the log. If the log is
  /// on it and no step depends on another being durable, `apply` syncs nothing and sets
  /// `LoadedLog::unsynced`.
  std::optional<std::uint64_t> synced_later = {};
};

/// Executes the plan. On success, everything that the log will serve is synced, except as `effects`
/// allows. kDamaged, with no file changed, if a kFail policy rejects corruption or a holed tail.
Result<LoadedLog> apply(FileSystem& files, RecoveryPlanPtr plan,
                        const RecoveryEffects& effects = {});

/// Loads the log without changing any file, for offline tools. Corruption is not an error;
/// `damaged` and the report describe it. kUnsupportedFormat if a segment must be split first.
Result<LoadedLog> load_read_only(FileSystem& files, const std::string& directory,
                                 const CheckpointedState& checkpointed,
                                 const RecoverOptions& options);

/// The segment files of a loaded log, with the size of their valid batches.
std::vector<LogFile> files_of(const LoadedLog& log);

/// Reads one partition's entries in the data directory's checkpoint files. An unreadable file
/// counts as missing and is added to `notes`; an I/O error is also added to `read_errors`.
CheckpointedState read_checkpointed_state(FileSystem& files, const std::string& data_dir,
                                          const TopicPartition& name,
                                          std::vector<std::string>& notes,
                                          std::vector<Error>* read_errors = nullptr);

/// The entry of a partition directory in its parent's cleaner checkpoint: 0 if there is none, and
/// nothing if the file or the directory's name is invalid.
std::optional<Offset> read_cleaner_checkpoint(FileSystem& files, const std::string& directory);

}  // namespace oncelog
