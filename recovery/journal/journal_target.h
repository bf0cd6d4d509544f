// One log during journal replay: validates its entries and writes them to its segments.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/text_files.h"
#include "recovery/journal/journal_replay.h"
#include "recovery/journal/set_aside_entries.h"
#include "recovery/plan/recover.h"
#include "storage/io/read_together.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

/// The id that journal entries must have to apply to a partition directory. Nothing if its
/// `partition.metadata` is missing or invalid.
Result<std::optional<Uuid>> read_topic_id(FileSystem& files, const std::string& directory);

class JournalTarget {
 public:
  /// `files_to_hold`: how many more files may stay open until the end; shared by all logs.
  JournalTarget(FileSystem& files, const std::string& data_dir, TopicPartition name,
                const CheckpointedState& checkpointed, std::atomic<std::int64_t>& files_to_hold);

  /// Queues the next live entry of a JournalReader. It is not copied, so its chunk must be kept
  /// until it is written. Does no I/O.
  Status take(const JournalEntry& entry);
  /// Stages the queued entries; false if there are none. REQUIRES: `write_staged` is not running.
  bool stage();
  /// Adds the part of a segment that the first `write_staged` will read.
  /// REQUIRES: `write_staged` is not running.
  void add_first_read(std::vector<SmallRead>& reads);
  /// Writes the staged entries or sets them aside. May run concurrently with `take`, but not with
  /// that of another target in the same directory. After kDiskFull, another call continues.
  void write_staged() { write_status_ = write_runs(); }
  const Status& write_status() const { return write_status_; }
  /// Drops the entries and files of a log that cannot be restored.
  void skip();
  bool is_skipped() const { return is_skipped_; }
  /// Durably saves the entries that were set aside. REQUIRES: no entry is queued or staged.
  Status finish();

  /// Whether another replay would make the same decisions after the log has been opened.
  bool is_repeatable() const { return !has_doubtful_id() && aside_.empty(); }
  /// The number of files that were written, with or without those that are held open.
  std::size_t count_unsynced(bool with_held) const;
  /// Forgets the written files on a file system that has been synced.
  void on_synced(std::uint64_t device);
  /// Syncs the written files, with or without those that are held open.
  Status sync_files(bool with_held);
  /// The written files that are held open. Each was opened before it was written, so its sync
  /// reports every failed write.
  std::vector<std::shared_ptr<File>> take_unsynced();

  std::int64_t bytes_written() const { return bytes_written_; }
  const ReplayedLog& result() const { return result_; }

 private:
  /// What shows that the entries belong to the log in the directory.
  enum class Identity : std::uint8_t {
    kUnknown,
    kDeleted,  ///< their log was deleted, and possibly recreated
    kSameId,
    kUnproven,   ///< the log has no valid topic id, and no entry has matched its batches yet
    kSameBatch,  ///< it has no valid topic id, but an entry has matched its batches
    kOtherId,    ///< the ids differ, probably by corruption
  };
  /// Encoded entries. Decoded, small ones would take more memory than their chunks.
  using Heads = std::vector<const std::byte*>;
  /// Counts of the leading entries of a run.
  struct Applicable {
    std::size_t entries = 0;
    std::size_t on_device = 0;  // of those; they need no write
  };
  struct WrittenSegment {
    std::shared_ptr<File> file;  // null: reopened for each use
    std::int64_t end = 0;        // of the last write
    std::uint64_t device = 0;
    std::int64_t size_before = INT64_MAX;
  };

  bool has_doubtful_id() const { return identity_ > Identity::kSameId; }
  bool is_below_log_start(const JournalEntry& entry) const {
    return entry.end_offset <= log_start_;
  }
  Result<Identity> identify(const JournalEntry& entry);
  Status write_runs();
  std::vector<JournalEntry> next_run() const;
  Status find_segments(Offset from);
  Status load_sidecar();
  Result<bool> was_deleted_by_retention(const JournalEntry& entry);
  Result<bool> is_past_sealed_end(const JournalEntry& entry, std::int64_t file_bytes);
  Status create_segment_of(const JournalEntry& entry);
  void begin_segment(const JournalEntry& first, File& file, std::int64_t file_bytes);
  Result<Applicable> count_applicable(std::span<const JournalEntry> run);
  Status write(std::span<const JournalEntry> run, std::size_t on_device);
  Status set_aside(const JournalEntry& entry);
  Result<std::shared_ptr<File>> open_to_read(Offset base) const;
  void add_note(const std::string& text);
  std::string path_of(Offset base) const;

  FileSystem& files_;
  const std::string directory_;
  Offset log_start_;
  const std::optional<Offset> recovery_point_;
  std::atomic<std::int64_t>& files_to_hold_;

  Heads queued_;
  Heads staged_;
  std::size_t staged_done_ = 0;  // the leading entries that are written or set aside
  Status write_status_;
  bool is_skipped_ = false;

  Identity identity_ = Identity::kUnknown;
  // Of a log's many segments, only the first, the last and those from `listed_from_` are kept.
  std::optional<Offset> listed_from_;
  std::set<Offset> bases_;
  std::unique_ptr<Sidecar> sidecar_;  // read on first use; empty if the log has none
  bool has_read_start_ = false;       // `log_start_` includes the sidecar's
  bool has_new_segment_ = false;
  bool has_diverged_ = false;  // the log has another history than the journal
  std::map<Offset, WrittenSegment> written_;
  Offset compared_base_ = kNoOffset;  // the segment that was last compared with entries
  /// Its bytes from here on were not cached at first, so they come from the device or this replay.
  std::optional<std::int64_t> uncached_from_;
  std::int64_t bytes_written_ = 0;
  SetAsideEntries aside_;
  ReplayedLog result_;
};

}  // namespace oncelog
