// A partition's files together with the batches that are only in a journal. Every offline reader
// goes through it, whether a store is running or has crashed. See
// docs/guides/operations.md#journal.
//
// A view has all batches that were acknowledged before it was opened. The partition's checkpoints
// must be read first, because a later high watermark can be ahead of the view.
// THREADS  any; calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"

#include "recovery/inspect/journal_excerpt.h"
#include "recovery/inspect/journal_index.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/patched_file_system.h"
#include "recovery/inspect/segment_watch.h"

namespace oncelog {

/// A full truncation can look like retention, so a reader starts again after either. After this
/// many attempts it ignores the deletion of the oldest segments, so that retention cannot starve
/// it.
inline constexpr int kExactAttemptsMax = 4;

/// What the journals have for one partition.
struct JournalFindings {
  std::optional<Offset> durable_end;  ///< of its entries, except those in KnownEntries
  /// kDamaged if a journal is corrupt, or has batches that do not continue the log. Acknowledged
  /// records may then be missing from the view.
  Status corruption;
};

/// JournalFindings::corruption as the text of a finding.
std::string describe_journal_corruption(const Error& corruption);

/// Replays one partition's entries into `view`, and retries if a store changes them meanwhile.
/// Each retry resets `watch`. Errors: I/O errors; kBusy if every attempt was interrupted.
Result<JournalFindings> patch_partition(FileSystem& files, JournalIndex& index,
                                        const PartitionDirectory& partition,
                                        PatchedFileSystem& view, SegmentWatch* watch = nullptr,
                                        KnownEntries* known = nullptr);

/// LIFETIME  the file system must outlive it. Copies share the patches.
class PartitionView {
 public:
  /// The files as they are.
  explicit PartitionView(FileSystem& files) : files_(&files) {}
  /// Its segments are read through a SegmentWatch. After a first view without `known`, the
  /// later views of a log that only grows can share one. Errors: those of `patch_partition`.
  static Result<PartitionView> open(FileSystem& files, const PartitionDirectory& partition,
                                    KnownEntries* known = nullptr);
  /// For reading only one segment. Does less work if that segment is sealed and complete.
  static Result<PartitionView> open_for_segment(FileSystem& files,
                                                const PartitionDirectory& partition, Offset base);

  FileSystem& files() const { return *files_; }
  const JournalFindings& journal() const { return journal_; }
  bool is_patched(const std::string& path) const { return patched_ && patched_->is_patched(path); }
  /// The partition's checkpoints, with the durable floor that a journal left by a crash proves.
  CheckpointedState checkpointed_state(const PartitionDirectory& partition) const;
  /// Whether all that was read so far, including the checkpoints in `partition`, belongs to one
  /// state of the log. `attempt` counts the caller's views from 1. REQUIRES: created by `open`.
  Result<bool> has_only_grown(const PartitionDirectory& partition, int attempt) const;

 private:
  PartitionView(FileSystem& files, const std::string& directory);
  static Result<PartitionView> open(FileSystem& files, const PartitionDirectory& partition,
                                    JournalIndex& index, KnownEntries* known = nullptr);

  std::shared_ptr<SegmentWatch> watch_;
  FileSystem* files_;
  std::shared_ptr<PatchedFileSystem> patched_;
  JournalFindings journal_;
};

}  // namespace oncelog
