// Replaces, removes and truncates files of one log, or of many logs with shared flushes.
//
// INVARIANTS  I8: a file gets its name only after its contents are durable.
// THREADS  any thread; all functions block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/apply/writable_segment.h"
#include "storage/io/shared_sync.h"

namespace oncelog {

struct FileChange {
  std::string name;
  std::optional<std::vector<std::byte>> bytes;  ///< none: the file is removed if it exists
  /// If set instead of `bytes`, the file is a segment that is truncated, not removed.
  std::optional<SegmentTruncation> truncation = {};
  /// If set, `bytes` are written in place. Only for a file whose reader detects a torn write.
  std::optional<std::int64_t> position = {};
  bool yields_to_full_disk = false;  ///< the update continues if `bytes` do not fit
};

struct FileUpdate {
  std::string directory;
  /// Each stage is durable before the next one becomes visible. A name is written at most once.
  /// Removing the sidecar renames it to its temporary name, where recovery finds it.
  std::vector<std::vector<FileChange>> stages = {};
  bool is_background = false;  ///< its writes pass through the I/O scheduler
};

/// Builds an update on the thread that writes it. May be called again after a failure.
using PlanUpdate = std::function<FileUpdate()>;

/// Writes one change, and returns its file, which is not yet synced.
/// REQUIRES: it has `bytes` and a `position`.
Result<std::shared_ptr<File>> write_in_place(FileSystem& files, const std::string& directory,
                                             const FileChange& change);

/// Applies the update durably, with one fsync per file and stage. Safe to repeat.
Status apply_update(FileSystem& files, const FileUpdate& update);

/// Applies the updates with one syncfs of `data_dir`, plus one per stage. Returns which are
/// durable. The others failed, are not on `device` or cannot share a sync there; `apply_update`
/// completes them or finds their own error.
std::vector<bool> apply_updates_together(FileSystem& files, SharedSync& shared,
                                         const std::string& data_dir, std::uint64_t device,
                                         const std::vector<PlanUpdate>& plans);

/// Applies the updates that consist of one write in place, and returns which are durable. All are
/// written before any is synced, so they share a commit of the file system without a syncfs.
std::vector<bool> apply_appends_together(FileSystem& files, const std::vector<PlanUpdate>& plans);

}  // namespace oncelog
