// A data root: its lock and its checkpoint files, shared by all logs of the directory.
//
// INVARIANTS  I8. The recovery point of a log passes a segment only when the log says so: its data,
// indexes, aborted-transaction index and the snapshot at its end are durable then.
// THREADS  any thread; `write` blocks.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "index/text_files.h"
#include "recovery/journal/journal_replay.h"
#include "recovery/plan/recover.h"
#include "txn/datadir/replayed_journal.h"
#include "txn/datadir/reserve.h"

namespace oncelog {

/// An id that no other call gives: hashed from names, both clocks and a counter of the process.
Uuid make_uuid(std::string_view seed, std::int64_t wall_ms, std::int64_t monotonic_ns);

/// 32 hexadecimal digits, as directories that wait for something have them in their name.
std::string hex_of(const Uuid& id);

class DataDir {
 public:
  struct Options {
    std::string path;
    std::int64_t broker_epoch = -1;
    bool maintenance = false;  ///< see StoreOptions::maintenance
  };
  /// Creates the directory when missing, takes the lock and reads the files; changes none of them.
  /// kLocked when someone else has it, kDamaged for a meta.properties that is none.
  static Result<std::unique_ptr<DataDir>> open(FileSystem& files, const Options& options,
                                               std::vector<std::string>& notes);
  /// Once, before anything else is changed: makes meta.properties when missing, and removes the
  /// clean marker durably, so that a crash from here on counts as unclean (H-071).
  Status begin(const std::string& cluster_id, std::int32_t node_id);
  /// The same, with the complete contents for a missing meta.properties.
  Status begin(const MetaProperties& identity);
  /// `begin` without creating meta.properties.
  Status mark_unclean();
  DataDir(FileSystem& files, Options options, std::shared_ptr<File> lock);
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;
  ~DataDir();

  const std::string& path() const { return options_.path; }
  /// FileStat::device of the directory.
  std::uint64_t device() const { return device_; }
  /// The clean marker was there when the directory was opened.
  bool was_clean() const { return found_marker_.has_value(); }
  bool is_maintenance() const { return options_.maintenance; }
  /// As found; nothing when the file was not there.
  const std::optional<MetaProperties>& meta() const { return meta_; }
  RootFacts facts_of(const TopicPartition& name) const;
  /// Brings the logs' files up to what a journal holds that a crash has left. It is removed when
  /// all that is durable: see `left_journal`. Before `begin`. Errors of reading and writing;
  /// kDamaged for a journal without a header. Success does not cover `left_journal().failures()`.
  Status replay_journal(const JournalReplayOptions& options, std::vector<std::string>& notes);
  /// To be settled before files of a log are cut or replaced.
  LeftJournal& left_journal() const { return *left_journal_; }
  /// The log is open: what the replay said of it holds no more.
  void forget_replay(const TopicPartition& name);

  /// What the recovery-point file holds now for a log.
  std::optional<Offset> saved_recovery_point(const TopicPartition& name) const;
  void set_recovery_point(const TopicPartition& name, Offset offset);
  /// Offset 0 or the first segment's base is not written, as Kafka does: give kNoOffset.
  void set_log_start(const TopicPartition& name, Offset offset);
  /// kNoOffset: the log moves its high watermark itself; no entry.
  void set_high_watermark(const TopicPartition& name, Offset offset);
  /// Takes a higher one back, lest it lets through what comes where the log was cut; false when
  /// there was none.
  bool lower_high_watermark(const TopicPartition& name, Offset offset);
  /// Up to where compaction has cleaned a log; nothing: never, or the file said nothing.
  std::optional<Offset> cleaned_to(const TopicPartition& name) const;
  void set_cleaned_to(const TopicPartition& name, Offset offset);
  /// Behind a cut the offsets are given again, to records that were never cleaned (H-107).
  void lower_cleaned_to(const TopicPartition& name, Offset offset);
  /// Removes a log from the checkpoints in memory; `write` makes that durable.
  void erase(const TopicPartition& name);
  /// Takes a log out of the files, durably when it was in one.
  Status forget(const TopicPartition& name);

  /// Writes the checkpoint files that changed; durable when it returns. On a full disk the reserve
  /// has space for them.
  Status write();
  bool dirty() const;
  Reserve& reserve() { return reserve_; }
  const Reserve& reserve() const { return reserve_; }
  /// Writes a checkpoint file whether it has changed or not, to find out whether that is possible.
  Status probe();
  /// A log has failed, so the whole disk may have.
  void request_probe() { wants_probe_ = true; }
  bool take_probe_request() { return wants_probe_.exchange(false); }
  /// The directory's own files cannot be written any more: nothing is tried from now on.
  void fail(const Error& why);
  bool has_failed() const { return has_failed_; }
  /// Success until it has failed.
  Status failure() const;
  /// The last `write` met something else than a full disk.
  bool is_doubtful() const { return is_doubtful_; }
  /// Records were removed that the previous broker may have acknowledged, so its epoch must not be
  /// written to the marker again. `lower_high_watermark` detects this for truncations.
  void note_data_loss() { has_lost_data_ = true; }
  /// Call after everything is closed and written. Writes nothing if the directory was unclean and
  /// has a future replica, which only Kafka recovers.
  Status write_clean_marker();
  /// Kafka deletes its lock file at shutdown. In maintenance, this restores that state. Nothing may
  /// be modified afterwards.
  Status remove_borrowed_lock_file();
  /// Gives the lock back.
  Status unlock();

 private:
  struct Checkpoint {
    std::string_view file;
    OffsetCheckpoint offsets;
    OffsetCheckpoint saved;               // what the file holds
    std::uint64_t version = 0;            // raised by every change
    std::uint64_t saved_version = 0;      // of `saved`
    std::vector<std::byte> invalid = {};  // unparsable contents, to save before the next write
  };
  void set(Checkpoint& checkpoint, const TopicPartition& name, Offset offset);
  Status read(std::vector<std::string>& notes);
  Status read_checkpoint(Checkpoint& checkpoint, std::vector<std::string>& notes);
  Status remove_clean_marker();
  void note_log_end(const TopicPartition& name, Offset end);
  Status read_meta_properties();
  Status write(Checkpoint& checkpoint);
  Status write_files();

  FileSystem& files_;
  const Options options_;
  std::shared_ptr<File> lock_;
  std::uint64_t device_ = 0;
  std::optional<std::string> found_marker_;
  OffsetCheckpoint found_ends_;  // each log reached at least this offset at startup
  std::atomic<bool> has_lost_data_{false};
  bool created_lock_file_ = false;
  bool is_borrowed_ = false;  // in maintenance, and it had partitions at startup
  std::optional<MetaProperties> meta_;
  const std::unique_ptr<LeftJournal> left_journal_;
  Reserve reserve_;
  std::atomic<bool> has_failed_{false};
  std::atomic<bool> is_doubtful_{false};
  std::atomic<bool> wants_probe_{false};
  Status failure_;                                  // guarded by mutex_
  mutable std::mutex mutex_;                        // the maps
  std::map<TopicPartition, ReplayedLog> replayed_;  // by the journal, and not opened since
  std::mutex write_mutex_;  // one writer of files at a time; taken before mutex_
  Checkpoint recovery_points_{kRecoveryPointFile, {}, {}, 0, 0};
  Checkpoint log_starts_{kLogStartFile, {}, {}, 0, 0};
  Checkpoint high_watermarks_{kHighWatermarkFile, {}, {}, 0, 0};
  Checkpoint cleaned_to_{kCleanerFile, {}, {}, 0, 0};
};

}  // namespace oncelog
