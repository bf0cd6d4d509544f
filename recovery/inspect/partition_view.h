// A partition's files together with the batches that are only in a journal. Every offline reader
// goes through it, whether a store is running or has crashed. See docs/operations.md#journal.
//
// A view has all batches that were acknowledged before it was opened. The partition's checkpoints
// must be read first, because a later high watermark can be ahead of the view.
// THREADS  any; calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <type_traits>

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"

#include "recovery/inspect/journal_index.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/patched_file_system.h"

namespace oncelog {

/// What the journals have for one partition.
struct JournalFindings {
  std::optional<Offset> durable_end;  ///< of its entries, if it has any
  /// kDamaged if a journal is corrupt, or has batches that do not continue the log. Acknowledged
  /// records may then be missing from the view.
  Status corruption;
};

/// JournalFindings::corruption as the text of a finding.
std::string describe_journal_corruption(const Error& corruption);

/// Replays one partition's entries into `view`, and retries if a store changes them meanwhile.
/// Errors: I/O errors; kBusy if every attempt was interrupted.
Result<JournalFindings> patch_partition(FileSystem& files, JournalIndex& index,
                                        const PartitionDirectory& partition,
                                        PatchedFileSystem& view);

/// LIFETIME  the file system must outlive it. Copies share the patches.
class PartitionView {
 public:
  /// The files as they are.
  explicit PartitionView(FileSystem& files) : files_(&files) {}
  /// Errors: those of `patch_partition`.
  static Result<PartitionView> open(FileSystem& files, const PartitionDirectory& partition);
  /// For reading only one segment. Does less work if that segment is sealed and complete.
  static Result<PartitionView> open_for_segment(FileSystem& files,
                                                const PartitionDirectory& partition, Offset base);

  FileSystem& files() const { return *files_; }
  const JournalFindings& journal() const { return journal_; }
  bool is_patched(const std::string& path) const { return patched_ && patched_->is_patched(path); }
  /// The partition's checkpoints, with the durable floor that a journal left by a crash proves.
  CheckpointedState checkpointed_state(const PartitionDirectory& partition) const;

 private:
  static Result<PartitionView> open(FileSystem& files, const PartitionDirectory& partition,
                                    JournalIndex& index);

  FileSystem* files_;
  std::shared_ptr<PatchedFileSystem> patched_;
  JournalFindings journal_;
};

/// Like `read_with_retries`, and passes `read` a new view for each attempt.
template <class Read>
std::invoke_result_t<const Read&, const PartitionDirectory&, const PartitionView&>
read_with_journal(FileSystem& files, const std::string& path, const Read& read) {
  using Outcome =
      std::invoke_result_t<const Read&, const PartitionDirectory&, const PartitionView&>;
  return read_with_retries(files, path, [&](const PartitionDirectory& partition) -> Outcome {
    ONCELOG_TRY_ASSIGN(const PartitionView view, PartitionView::open(files, partition));
    return read(partition, view);
  });
}

}  // namespace oncelog
