// A data directory: its lock and the offset checkpoint files that all of its logs share.
//
// With `defers_checkpoints`, those files can be outdated:
//
//   An outdated entry could        What prevents that
//   make a deleted log look lost   An empty `-delete` directory is kept until the files omit it.
//   give a new log old offsets     Creating a name that the files may list writes them first.
//   bring deleted records back     The sidecar has the start offset. Neither it nor a segment is
//                                  removed until Kafka's file has that offset too.
//
// Replicas, tiered logs, offline commands and a store without its guard wait for the files. So do a
// `delete_records` on a full disk or of batches that are not durable yet, and the deletion of a log
// whose name is too long for the suffix `-delete`.
//
// INVARIANTS  I8. Only the log advances its recovery point past a segment, once the segment's data,
// indexes, transaction index and the snapshot at its end are durable.
// THREADS  any thread; `write` blocks.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "index/text_files.h"
#include "recovery/journal/journal_replay.h"
#include "recovery/plan/recover.h"
#include "storage/internal/own_files.h"
#include "storage/scheduler/io_scheduler.h"
#include "txn/datadir/checkpoint_file.h"
#include "txn/datadir/format_version.h"
#include "txn/datadir/recovery_guard.h"
#include "txn/datadir/replayed_journal.h"
#include "txn/datadir/reserve.h"

namespace oncelog {

/// Returns a unique id, hashed from `seed`, both clocks and a process-wide counter.
Uuid make_uuid(std::string_view seed, std::int64_t wall_ms, std::int64_t monotonic_ns);

/// 32 hexadecimal digits, as in the names of `-delete`, `-future` and `-stray` directories.
std::string hex_of(const Uuid& id);

class DataDir {
 public:
  struct Options {
    std::string path;
    std::int64_t broker_epoch = -1;
    bool maintenance = false;  ///< see StoreOptions::maintenance
    /// Write a copy before each checkpoint file in which a raised offset would do harm. A directory
    /// that has such copies always keeps them current.
    bool copies_checkpoints = false;
  };
  /// Creates the directory if it is missing, locks it and reads its files without changing them.
  /// Errors: kLocked if it is already locked, kDamaged for an invalid meta.properties or format
  /// version, and kUnsupportedFormat for a later version.
  static Result<std::unique_ptr<DataDir>> open(FileSystem& files, const Options& options,
                                               std::vector<std::string>& notes);
  /// Creates meta.properties if it is missing, and durably removes the clean-shutdown marker, so
  /// that a later crash counts as an unclean shutdown. Call it once, before any log is opened.
  Status begin(const std::string& cluster_id, std::int32_t node_id);
  /// The same, with the complete contents for a missing meta.properties.
  Status begin(const MetaProperties& identity);
  /// Durably replaces meta.properties. Call it before other threads use the directory.
  Status write_meta(const MetaProperties& meta);
  /// `begin` without creating meta.properties.
  Status mark_unclean();
  DataDir(FileSystem& files, Options options, std::shared_ptr<File> lock);
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;
  ~DataDir();

  const std::string& path() const { return options_.path; }
  /// FileStat::device of the directory.
  std::uint64_t device() const { return device_; }
  /// That of its device; null in the simulator.
  IoScheduler* scheduler() const { return scheduler_; }
  DeviceCostMeter& meter() { return scheduler_ == nullptr ? own_meter_ : scheduler_->meter(); }
  /// Adds the device's background I/O since the directory was opened.
  void add_background_io(IoAdmission::Counts& total) const;
  /// Whether a file or directory is on the same file system. On overlayfs, files can report another
  /// device than their directory.
  bool is_on_same_file_system(const FileStat& stat) const {
    return stat.device == device_ || stat.device == file_device_;
  }
  /// Whether the clean-shutdown marker existed at startup.
  bool was_clean() const { return found_marker_.has_value(); }
  /// The broker epoch in that marker; -1 if there was none, or records have been lost since.
  std::int64_t previous_broker_epoch() const;
  /// The logs that had records according to the checkpoints at startup.
  std::vector<TopicPartition> checkpointed_logs() const;
  /// directory.id of meta.properties; empty if there is none.
  std::string id() const { return meta_ ? meta_->directory_id.value_or("") : ""; }
  bool is_maintenance() const { return options_.maintenance; }
  /// The contents of meta.properties; empty if the file does not exist.
  const std::optional<MetaProperties>& meta() const { return meta_; }
  CheckpointedState checkpointed_state_of(const TopicPartition& name) const;
  /// Whether the offset checkpoints have an entry for the log.
  bool lists(const TopicPartition& name) const;
  /// Whether they show that it has had records.
  bool shows_records(const TopicPartition& name) const;
  std::vector<TopicPartition> logs_with_records() const;
  /// Whether the loss of a journal was recorded, and not accepted, when that was last checked.
  bool has_lost_journal() const { return has_lost_journal_; }
  void set_lost_journal(bool is_lost) { has_lost_journal_ = is_lost; }
  RecoveryGuard& guard() { return guard_; }
  /// Writes the entries of a journal left by a crash to the segments. The journal is removed once
  /// they are durable; see `replayed_journal`. Call it before `begin`. Errors: I/O errors, and
  /// kDamaged for a journal without a header. Success does not cover
  /// `replayed_journal().failures()`.
  Status replay_journal(const JournalReplayOptions& options, std::vector<std::string>& notes);
  /// A log's entries must be released from it before its files are truncated or replaced.
  ReplayedJournal& replayed_journal() const { return *replayed_journal_; }
  /// Discards the replay's result for a log, which is outdated once the log has been recovered.
  void forget_replay(const TopicPartition& name);

  /// The log's recovery point as it is stored in the checkpoint file.
  std::optional<Offset> saved_recovery_point(const TopicPartition& name) const;
  void set_recovery_point(const TopicPartition& name, Offset offset);
  /// The checkpoint entry of a log that serves records from `served` on, without any raise that is
  /// still being saved. It is lower than `served` if earlier segments are absent but were not
  /// deleted, as in a log that Kafka has tiered. Only a deletion may raise it.
  std::optional<Offset> stored_log_start(const TopicPartition& name, Offset served) const;
  /// Pass kNoOffset for 0 or the first segment's base offset, which Kafka does not store either.
  void set_log_start(const TopicPartition& name, Offset offset);
  /// As `set_log_start`, unless the entry is at least `offset`.
  void raise_log_start(const TopicPartition& name, Offset offset);
  /// Whether the checkpoint file has a lower start offset for the log than memory.
  bool has_unsaved_log_start(const TopicPartition& name) const;
  /// Calls `write` in that case.
  Status save_log_start(const TopicPartition& name);
  /// Raises the copy of that offset alone.
  void raise_log_start_max(const TopicPartition& name, Offset offset);
  /// Pass kNoOffset for a log that advances its own high watermark. That removes the entry, except
  /// in maintenance.
  void set_high_watermark(const TopicPartition& name, Offset offset);
  /// Lowers the high watermark to `offset`, so that it cannot expose records appended after a
  /// truncation. Returns whether the checkpoint file has to be written.
  bool lower_high_watermark(const TopicPartition& name, Offset offset);
  /// The offset up to which the log has been compacted; empty if none is recorded.
  std::optional<Offset> cleaned_to(const TopicPartition& name) const;
  void set_cleaned_to(const TopicPartition& name, Offset offset);
  /// Raises the copy of that offset alone, for batches that follow a gap and start at or below
  /// `offset`. Call `write` before they are appended.
  void raise_gaps_end(const TopicPartition& name, Offset offset);
  /// Call once the batches above `offset` are removed. Returns whether the copy was higher.
  bool lower_gaps_end(const TopicPartition& name, Offset offset);
  /// Call after a truncation, because new records that are not compacted reuse the offsets.
  void lower_cleaned_to(const TopicPartition& name, Offset offset);
  /// Lowers the log's high watermark and cleaner offset to those in the copies.
  void limit_to_copies(const TopicPartition& name);
  /// Takes the offsets of a log that was recovered into the copies.
  void update_copies(const TopicPartition& name, Offset log_start);
  /// Removes a log from the checkpoints in memory; `write` makes that durable.
  void erase(const TopicPartition& name);
  /// Removes a log from the checkpoints and writes the files that have changed.
  Status forget(const TopicPartition& name);

  /// Whether creating, trimming or deleting a log may leave the checkpoint files to a later
  /// `write`. That needs the guard, which keeps Kafka from reading them meanwhile. With several
  /// directories, an outdated entry could outlive the evidence against it.
  bool defers_checkpoints() const { return defers_checkpoints_; }
  /// Call before other threads use the directory, if it is its store's only one.
  void defer_checkpoints_if_guarded() { defers_checkpoints_ = !guard_.is_postponed(); }
  /// As `erase`, for a deleted log whose marker is durable; see missing_logs.h. The marker is
  /// removed once the files omit the log.
  void erase_marked(const TopicPartition& name);
  /// Whether the files have or may get an entry for a log that was erased.
  bool may_store_erased(const TopicPartition& name) const;

  /// Durably writes the checkpoint files that have changed. Uses the reserve if the disk is full.
  Status write();
  bool dirty() const;
  /// Calls `write` if a failed truncation or deletion may have left offsets of this log in the
  /// files that contradict those in memory. Call it before the log is opened with the latter.
  Status reconcile(const TopicPartition& name);
  FormatVersion& format() { return format_; }
  /// Stores the format version for a writer that must also work on a full disk, where this succeeds
  /// without it.
  Status upgrade_format();
  /// Since the directory was opened. An offline tool that refuses its command opens none.
  bool has_opened_log() const { return has_opened_log_; }
  void note_opened_log() { has_opened_log_ = true; }
  Reserve& reserve() { return reserve_; }
  const Reserve& reserve() const { return reserve_; }
  /// Tests the disk by writing a checkpoint file, even if it is unchanged.
  Status probe();
  /// A log has failed, so the whole disk may have.
  void request_probe() { wants_probe_ = true; }
  bool take_probe_request() { return wants_probe_.exchange(false); }
  /// Takes the directory offline because its own files cannot be written. Later writes fail.
  void fail(const Error& cause);
  bool has_failed() const { return has_failed_; }
  /// The cause that was passed to `fail`, or success.
  Status failure() const;
  /// Whether the last `write` failed with an error other than kDiskFull.
  bool last_write_failed() const { return last_write_failed_; }
  /// Records were removed that the previous broker may have acknowledged, so its epoch must not be
  /// written to the marker again. `lower_high_watermark` detects this for truncations.
  void note_data_loss() { has_lost_data_ = true; }
  /// Call after everything is closed and written. It only syncs the directory if that was unclean
  /// and has a future replica, which only Kafka recovers. Unless it is negative, `broker_epoch`
  /// replaces that of the options.
  Status write_clean_marker(std::int64_t broker_epoch = -1);
  /// Kafka deletes its lock file at shutdown. In maintenance, this restores that state. Nothing may
  /// be modified afterwards.
  Status remove_borrowed_lock_file();
  /// False if its files are not the kernel's, as in a simulation.
  bool is_native() const { return is_native_; }
  /// Releases the lock.
  Status unlock();

 private:
  using Checkpoint = OffsetCheckpointFile;

  void set(Checkpoint& checkpoint, const TopicPartition& name, Offset offset);
  Status read(std::vector<std::string>& notes);
  Status read_copies(std::vector<std::string>& notes);
  Status remove_clean_marker();
  void note_log_end(const TopicPartition& name, Offset end);
  Status read_meta_properties();
  Status write(Checkpoint& checkpoint, Checkpoint* first);
  Status write_files();
  bool are_entries_in_files(const TopicPartition& name) const;
  void remove_marker(const TopicPartition& name);

  FileSystem& files_;
  const Options options_;
  std::shared_ptr<File> lock_;
  IoScheduler* const scheduler_;
  DeviceCostMeter own_meter_;
  const IoAdmission::Counts earlier_io_;
  std::uint64_t device_ = 0;
  std::uint64_t file_device_ = 0;
  std::optional<std::string> found_marker_;
  OffsetCheckpoint found_ends_;  // each log reached at least this offset at startup
  std::atomic<bool> has_lost_data_{false};
  std::atomic<bool> has_opened_log_{false};
  bool created_lock_file_ = false;
  bool is_native_ = lock_->native_handle() >= 0;
  bool is_borrowed_ = false;  // in maintenance, and it had partitions at startup
  std::optional<MetaProperties> meta_;
  const std::unique_ptr<ReplayedJournal> replayed_journal_;
  Reserve reserve_;
  FormatVersion format_{files_, options_.path};
  RecoveryGuard guard_{files_, options_.path};
  std::atomic<bool> has_lost_journal_{false};
  std::atomic<bool> has_failed_{false};
  std::atomic<bool> last_write_failed_{false};
  std::atomic<bool> wants_probe_{false};
  Status failure_;                                  // guarded by mutex_
  mutable std::mutex mutex_;                        // guards the checkpoints and replayed_
  std::map<TopicPartition, ReplayedLog> replayed_;  // logs not opened since the replay
  std::mutex write_mutex_;                          // serialises file writes; taken before mutex_
  Checkpoint recovery_points_{kRecoveryPointFile};
  Checkpoint log_starts_{kLogStartFile};
  Checkpoint high_watermarks_{kHighWatermarkFile};
  Checkpoint cleaned_to_{kCleanerFile};
  bool defers_checkpoints_ = false;
  bool is_writing_ = false;          // guarded by mutex_
  std::set<TopicPartition> marked_;  // guarded by mutex_; deleted logs that the files may list
  bool writes_copies_ = false;
  /// The highest so far.
  Checkpoint log_starts_copy_{kLogStartsCopyFile, Checkpoint::Layout::kStateFile};
  OffsetCheckpoint uncopied_log_starts_;  // of unopened logs, if the copy was missing or invalid
  Checkpoint high_watermarks_copy_{kHighWatermarksCopyFile, Checkpoint::Layout::kStateFile};
  Checkpoint cleaned_to_copy_{kCleanerOffsetsCopyFile, Checkpoint::Layout::kStateFile};
};

/// The data directories with logs that need recovery at the next open.
struct UncleanDirectories {
  std::set<const DataDir*> all;
  std::set<const DataDir*> by_this_store;  ///< it has modified such a log
};

}  // namespace oncelog
