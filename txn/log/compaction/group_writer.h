// The second phase of a compaction pass, for one group: writes the retained records of consecutive
// segments as a single segment of ".cleaned" files.
//
// The log itself does not change here. After a crash, recovery removes the ".cleaned" files.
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
#include "txn/log/compaction/batch_filter.h"
#include "txn/log/compaction/segment_walk.h"

namespace oncelog {

/// The settings shared by all groups of a pass.
struct CleaningRules {
  FileSystem* files = nullptr;
  std::string directory;
  FilterRules filter;
  LiveProducers producers;
  Offset end = 0;  ///< end of the cleanable range; the batch that ends there keeps its header
  SegmentBuildOptions build;
};

/// A compacted segment and the segments that it replaces.
struct CleanedSegment {
  std::vector<std::shared_ptr<LogSegment>> sources;
  SidecarSegment summary;
  std::shared_ptr<SegmentIndexes> indexes;
  std::shared_ptr<File> file;  ///< valid across renames; writable until it is saved
  bool is_synced = false;
};

/// Makes the .log and index files durable. Blocks. May be repeated after a shortage.
Status save_cleaned(FileSystem& files, const std::string& directory, CleanedSegment& cleaned);

class GroupWriter {
 public:
  /// Compacts `sources`, starting at the current segment of `walk`. `buffer` is passed in so that
  /// all groups reuse its memory.
  GroupWriter(const CleaningRules& rules, SegmentWalk& walk, std::vector<std::byte>& buffer,
              std::vector<std::shared_ptr<LogSegment>> sources);

  enum class Progress : std::uint8_t {
    kInProgress,
    kWritten,
    kSame,  ///< the only source is unchanged, and is kept
  };
  /// Reads about `bytes_max` bytes. After kWritten, the caller saves the segment. Any other result
  /// except kInProgress, including an error, removes the output file.
  Result<Progress> step(std::int64_t bytes_max);
  /// The segments, bytes, records and skipped batches of this group so far.
  const CompactionResult& counts() const { return counts_; }
  /// Call after `step` has returned kWritten.
  CleanedSegment take() { return std::move(out_); }
  /// Removes the output files.
  Status discard();

 private:
  Result<Progress> process_batches(std::int64_t bytes_max);
  Status add(const WalkedBatch& walked);
  Status append(std::span<const std::byte> batch, const BatchHeader& header);
  Status begin_to_write();
  Status write(std::span<const std::byte> batch);
  Status flush();
  Status finish();
  std::string path(FileKind kind) const;

  const CleaningRules& rules_;
  SegmentWalk& walk_;
  CleanedSegment out_;
  CompactionResult counts_;
  SegmentBuild build_;
  std::unique_ptr<TxnIndex> aborted_;
  std::shared_ptr<File> file_;
  std::vector<std::byte>& buffer_;  // the bytes that follow `written_`
  std::int64_t written_ = 0;
  /// False while the output equals the only source. Nothing is written until the first change,
  /// which copies the preceding bytes.
  bool changed_ = false;
};

}  // namespace oncelog
