// One log during journal replay: validates its entries and writes them to its segments.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/text_files.h"
#include "recovery/journal/journal_replay.h"
#include "recovery/plan/recover.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

/// The id that journal entries must have to apply to a partition directory. Nothing if its
/// `partition.metadata` is missing or invalid.
Result<std::optional<Uuid>> read_topic_id(FileSystem& files, const std::string& directory);

class JournalTarget {
 public:
  /// `closed_by_other`: the data directory has a clean-shutdown marker, which oncelog never leaves
  /// together with a journal.
  /// `files_to_hold`: how many more files may stay open until the end; shared by all logs.
  JournalTarget(FileSystem& files, const std::string& data_dir, TopicPartition name,
                CheckpointedState checkpointed, bool closed_by_other, std::size_t& files_to_hold);

  /// Adds the next live entry to the pending write. Its batches are not copied, and must stay valid
  /// until they are written. Returns false if the entry overlaps the staged write; retry after
  /// `write_staged`.
  Result<bool> take(const JournalEntry& entry);
  /// Stages the pending write; false if it is empty. REQUIRES: the previous staged write is done.
  bool stage();
  /// Performs the staged write. May run on another thread, concurrently with `take`.
  Status write_staged() const { return write(staged_); }
  /// Durably saves the entries that were set aside, and syncs the written files that are not held
  /// open. REQUIRES: no write is pending or staged.
  Status finish();

  /// Whether another replay would make the same decisions after the log has been opened.
  bool is_repeatable() const {
    return owner_ != Owner::kForeign && identity_ == Identity::kSameId &&
           !result_.has_set_aside_entries;
  }
  /// The files that were written but not synced. Each was opened before it was written, so its sync
  /// reports every failed write.
  std::vector<std::shared_ptr<File>> take_unsynced();

  std::int64_t bytes_written() const { return bytes_written_; }
  const ReplayedLog& result() const { return result_; }

 private:
  enum class Owner : std::uint8_t {
    kUnknown,
    kOncelog,
    kForeign,  ///< another writer has opened the log
    kDeleted,  ///< deleted, and possibly recreated
  };
  /// What shows that the entries belong to the log in the directory.
  enum class Identity : std::uint8_t {
    kSameId,
    kUnproven,   ///< the log has no valid topic id, and no entry has matched its batches yet
    kSameBatch,  ///< it has no valid topic id, but an entry has matched its batches
    kOtherId,    ///< the ids differ, probably by corruption
  };
  struct Segment {
    Offset base = kNoOffset;
    std::shared_ptr<File> file;  // null: reopened for each use
  };
  /// Contiguous bytes to write to one segment.
  struct WriteRun {
    Segment segment;
    std::int64_t end = 0;
    std::int64_t bytes = 0;
    std::vector<std::span<const std::byte>> parts;
    std::int64_t begin() const { return end - bytes; }
  };
  Status determine_owner(const JournalEntry& entry);
  Result<bool> find_segments();
  Result<bool> was_opened_by_other() const;
  Result<bool> was_deleted_by_retention(const JournalEntry& entry);
  Status create_segment_of(const JournalEntry& entry);
  Status take_without_id(const JournalEntry& entry, bool deleted);
  Result<bool> follows_file(const JournalEntry& entry) const;
  Result<Segment> segment_of(Offset base);
  Result<std::vector<std::byte>> read_stored(const JournalEntry& entry) const;
  Result<bool> is_in_segment(const JournalEntry& entry) const;
  bool overlaps_staged(const JournalEntry& entry) const;
  Result<std::shared_ptr<File>> open(const Segment& segment) const;
  Status write(const WriteRun& run) const;
  Status note_last_batch(const JournalEntry& entry);
  Status set_aside(const JournalEntry& entry);
  void add_note(const std::string& text);
  std::string path_of(Offset base) const;

  FileSystem& files_;
  const std::string directory_;
  const CheckpointedState checkpointed_;
  const bool closed_by_other_;
  Owner owner_ = Owner::kUnknown;
  Identity identity_ = Identity::kSameId;
  Offset first_base_ = 0;
  Offset last_base_ = 0;
  bool has_new_segment_ = false;
  std::optional<Offset> sidecar_log_start_;  // read on first use

  WriteRun pending_;            // the next entry can continue it, unless its segment is kNoOffset
  std::uint32_t last_crc_ = 0;  // of its last batch
  WriteRun staged_;             // being written
  std::vector<Segment> segments_;  // the segments written to
  std::size_t& files_to_hold_;
  std::shared_ptr<File> aside_;
  std::string aside_name_;
  Offset aside_base_ = 0;
  std::int64_t aside_position_ = 0;
  std::int64_t aside_bytes_ = 0;
  std::int64_t bytes_written_ = 0;
  ReplayedLog result_;
};

}  // namespace oncelog
