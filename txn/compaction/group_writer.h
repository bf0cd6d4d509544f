// The second half of a compaction pass, for one group: what stays of some consecutive segments,
// written as a single one under names that end in ".cleaned".
//
// Nothing of the log changes here; whoever finds the files after a crash throws them away.
// THREADS  one at a time; I/O blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/compaction.h"
#include "oncelog/io.h"
#include "oncelog/log_options.h"
#include "oncelog/result.h"

#include "recovery/analysis/segment_build.h"
#include "storage/segment/file_names.h"
#include "txn/compaction/batch_filter.h"
#include "txn/compaction/segment_walk.h"
#include "txn/shard/maintenance_throttle.h"

namespace oncelog {

/// What all groups of a pass have in common.
struct CleaningRules {
  FileSystem* files = nullptr;
  std::string directory;
  FilterRules filter;
  LiveProducers producers;
  Offset end = 0;  ///< what the pass could reach; the batch that ends there keeps its header
  SegmentBuildOptions build;
  UpkeepPace* pace = nullptr;  ///< null: no pauses
};

/// One segment in place of others.
struct CleanedSegment {
  std::vector<std::shared_ptr<LogSegment>> sources;
  SidecarSegment facts;
  std::shared_ptr<SegmentIndexes> indexes;
  std::shared_ptr<File> file;  ///< whatever names it gets; until it is saved, for writing
  bool is_synced = false;
};

/// Makes the log durable, and its indexes with it. Blocks. May be repeated after a shortage.
Status save_cleaned(FileSystem& files, const std::string& directory, CleanedSegment& cleaned);

class GroupWriter {
 public:
  /// Writes what `walk` finds in `sources`, from its present segment on. `buffer` is kept from
  /// group to group for its memory.
  GroupWriter(const CleaningRules& rules, SegmentWalk& walk, std::vector<std::byte>& buffer,
              std::vector<std::shared_ptr<LogSegment>> sources);

  enum class Progress : std::uint8_t {
    kGoesOn,
    kWritten,
    kSame,       ///< nothing changed: the one source stays
    kBadSource,  ///< a segment cannot be read to its end; see `sources_read`
  };
  /// Reads about `bytes_max` bytes. After kWritten the segment is to be saved. Nothing is left of
  /// its file unless it says kGoesOn or kWritten. I/O errors.
  Result<Progress> step(std::int64_t bytes_max, CompactionResult& counts);
  /// How many of the sources were read to their end.
  std::size_t sources_read() const { return sources_read_; }
  /// After kWritten.
  CleanedSegment take() { return std::move(out_); }
  /// Removes what was written.
  Status discard();

 private:
  Result<Progress> walk_on(std::int64_t bytes_max, CompactionResult& counts);
  Status add(const WalkedBatch& walked, CompactionResult& counts);
  Status append(std::span<const std::byte> batch, const BatchHeader& header,
                CompactionResult& counts);
  Status begin_to_write();
  Status flush();
  Status write_now(std::span<const std::byte> bytes);
  Status finish();
  std::string path(FileKind kind) const;

  const CleaningRules& rules_;
  SegmentWalk& walk_;
  CleanedSegment out_;
  std::size_t sources_read_ = 0;
  SegmentBuild build_;
  std::unique_ptr<TxnIndex> aborted_;
  std::shared_ptr<File> file_;
  std::vector<std::byte>& buffer_;  // behind `written_`
  std::int64_t written_ = 0;
  /// False as long as the one source would come out as it is: then nothing is written, and what
  /// was passed is copied when the first change comes.
  bool changed_ = false;
};

}  // namespace oncelog
