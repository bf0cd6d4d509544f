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
#include "storage/journal/journal_format.h"

namespace oncelog {

/// The id that journal entries must have to apply to a partition directory. Nothing if its
/// `partition.metadata` is missing or invalid.
Result<std::optional<Uuid>> read_topic_id(FileSystem& files, const std::string& directory);

class JournalTarget {
 public:
  /// `files_to_hold`: how many more files may stay open until the end; shared by all logs.
  JournalTarget(FileSystem& files, const std::string& data_dir, TopicPartition name,
                CheckpointedState checkpointed, std::atomic<std::int64_t>& files_to_hold);

  /// Queues the next live entry. Its batches are not copied, and must stay valid until they are
  /// written. Does no I/O.
  Status take(const JournalEntry& entry);
  /// Stages the queued entries; false if there are none. REQUIRES: `write_staged` is not running.
  bool stage();
  /// Writes the staged entries or sets them aside. May run concurrently with `take`, but not with
  /// that of another target in the same directory.
  Status write_staged();
  /// Durably saves the entries that were set aside. REQUIRES: no entry is queued or staged.
  Status finish();

  /// Whether another replay would make the same decisions after the log has been opened.
  bool is_repeatable() const { return !has_doubtful_id() && aside_.empty(); }
  /// The number of files that were written, with or without those that are held open.
  std::size_t count_unsynced(bool with_held) const;
  /// Forgets the written files on a file system that has been synced.
  void on_synced(std::uint64_t device);
  /// Syncs the written files that are not held open.
  Status sync_closed_files();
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
  /// Entries of one segment, each of which continues the previous one.
  using Run = std::vector<JournalEntry>;
  struct WrittenSegment {
    std::shared_ptr<File> file;  // null: reopened for each use
    std::int64_t end = 0;        // of the last write
    std::uint64_t device = 0;
  };

  bool has_doubtful_id() const { return identity_ > Identity::kSameId; }
  bool is_below_log_start(const JournalEntry& entry) const {
    return entry.end_offset <= checkpointed_.log_start.value_or(0);
  }
  Result<Identity> identify(const JournalEntry& entry);
  Status find_segments();
  Status load_sidecar();
  Result<bool> was_deleted_by_retention(const JournalEntry& entry);
  Result<bool> is_past_sealed_end(const JournalEntry& entry, std::int64_t file_bytes);
  Status create_segment_of(const JournalEntry& entry);
  Result<std::size_t> count_applicable(std::span<const JournalEntry> run);
  Status write(std::span<const JournalEntry> run);
  Status set_aside(const JournalEntry& entry);
  Result<std::shared_ptr<File>> open_to_read(Offset base) const;
  void add_note(const std::string& text);
  std::string path_of(Offset base) const;

  FileSystem& files_;
  const std::string directory_;
  const CheckpointedState checkpointed_;
  std::atomic<std::int64_t>& files_to_hold_;

  std::vector<Run> queued_;
  std::uint32_t last_crc_ = 0;  // of the last queued batch
  std::vector<Run> staged_;

  Identity identity_ = Identity::kUnknown;
  std::set<Offset> bases_;            // of the log's segments
  std::unique_ptr<Sidecar> sidecar_;  // read on first use; empty if the log has none
  bool has_new_segment_ = false;
  bool has_diverged_ = false;  // the log has another history than the journal
  std::map<Offset, WrittenSegment> written_;
  std::int64_t bytes_written_ = 0;
  SetAsideEntries aside_;
  ReplayedLog result_;
};

}  // namespace oncelog
