// One log during the replay of a journal: decides about its entries and writes them.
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
  /// `closed_by_other`: the root has a clean marker, which no process of ours leaves beside a
  /// journal.
  /// `files_to_hold`: so many more files may stay open until the end, of all logs together.
  JournalTarget(FileSystem& files, const std::string& root, TopicPartition name, RootFacts facts,
                bool closed_by_other, std::size_t& files_to_hold);

  /// The next entry that counts. What is written waits, where the entry has it: its batches have to
  /// stay there until they are delivered. False: not before the parcel is delivered, because the
  /// entry lies where that goes.
  Result<bool> take(const JournalEntry& entry);
  /// What waits is the parcel now; false when that is nothing. REQUIRES: the last one is delivered.
  bool pack();
  /// Writes the parcel; on another thread beside `take`, if need be.
  Status deliver() const { return write(parcel_); }
  /// After the last entry: what did not fit its log is kept, durably, and so is what was written to
  /// files that are not held.
  Status finish();

  /// Whether another replay would take the same decisions when the log has been open meanwhile.
  bool is_repeatable() const { return place_ != Place::kForeign && !result_.kept_some; }
  /// Files that were written and not synced. Each was opened before that, so that it hears of every
  /// write that fails.
  std::vector<std::shared_ptr<File>> take_unsynced();

  std::int64_t bytes_written() const { return bytes_written_; }
  const ReplayedLog& result() const { return result_; }

 private:
  enum class Place : std::uint8_t {
    kUnknown,
    kOurs,
    kForeign,  ///< another writer was there
    kGone,     ///< deleted, or deleted and made anew
  };
  struct Segment {
    Offset base = kNoOffset;
    std::shared_ptr<File> file;  // null: opened by its name each time
  };
  /// Bytes that follow each other in one segment.
  struct Parcel {
    Segment segment;
    std::int64_t end = 0;
    std::int64_t bytes = 0;
    std::vector<std::span<const std::byte>> parts;
    std::int64_t begin() const { return end - bytes; }
  };
  Status look(const JournalEntry& entry);
  Result<bool> was_opened_by_other() const;
  Result<bool> follows_file(const JournalEntry& entry) const;
  Result<Segment> segment_of(Offset base);
  Result<bool> is_there(const JournalEntry& entry) const;
  bool lies_in_parcel(const JournalEntry& entry) const;
  Result<std::shared_ptr<File>> open(const Segment& segment) const;
  Status write(const Parcel& parcel) const;
  Status note_last_batch(const JournalEntry& entry);
  Status keep_aside(const JournalEntry& entry);
  std::string path_of(Offset base) const;

  FileSystem& files_;
  const std::string directory_;
  const RootFacts facts_;
  const bool closed_by_other_;
  Place place_ = Place::kUnknown;
  Offset first_base_ = 0;
  Offset last_base_ = 0;

  Parcel waiting_;                 // ends where the next entry follows; of no segment: none does
  std::uint32_t last_crc_ = 0;     // of its last batch
  Parcel parcel_;                  // being written
  std::vector<Segment> segments_;  // those written to
  std::size_t& files_to_hold_;
  std::shared_ptr<File> aside_;
  Offset aside_base_ = 0;
  std::int64_t aside_position_ = 0;
  std::int64_t aside_bytes_ = 0;
  std::int64_t bytes_written_ = 0;
  ReplayedLog result_;
};

}  // namespace oncelog
