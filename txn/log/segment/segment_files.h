// The blocking file operations of roll, truncation and segment deletion.
//
// INVARIANTS  Creation and truncation are durable on return. `mark_deleted` and
// `remove_cleaned_files` do not sync the directory.
// THREADS  any; one call per directory at a time.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/sidecar.h"
#include "recovery/apply/writable_segment.h"
#include "storage/segment/file_names.h"

namespace oncelog {

/// The files of a segment. The .log comes first: recovery removes an index that has no .log, and
/// rebuilds a missing index.
inline constexpr std::array kSegmentFileKinds{FileKind::kLog, FileKind::kOffsetIndex,
                                              FileKind::kTimeIndex, FileKind::kTxnIndex};

/// The name of a segment's files without the extension: the base offset in 20 digits.
std::string file_stem(Offset base_offset);

/// Creates an empty .log durably and removes stale index files. An existing empty file, left by a
/// failed roll, is reused. A non-empty one is kAlreadyExists.
Result<std::shared_ptr<File>> create_segment_file(FileSystem& files, const std::string& directory,
                                                  Offset base_offset);

struct TruncationOptions {
  Offset offset = 0;    ///< first offset to remove; a batch that contains it is removed entirely
  Offset data_end = 0;  ///< the end of the batches that must remain
  SidecarSegment
      summary;  ///< of the last segment that starts below `offset`; its file may end earlier
  TailReaders readers = TailReaders::kNone;
};
/// Removes all batches at or above `offset`, newest segment first, and the snapshots above it. The
/// segment that contains `offset` is kept, even if it becomes empty, and has no other hard link
/// afterwards. kDamaged, without truncating it, if the batches that must remain are corrupt.
/// REQUIRES: its index files have no entry at or above `offset`.
Status truncate_segment_files(FileSystem& files, const std::string& directory,
                              const TruncationOptions& options);

/// Renames the existing files of the given kinds to ".deleted", and adds the new paths to
/// `renamed`.
Status mark_deleted(FileSystem& files, const std::string& directory, Offset base_offset,
                    std::span<const FileKind> kinds, std::vector<std::string>& renamed);

/// Removes the ".cleaned" files with this base offset, if there are any.
Status remove_cleaned_files(FileSystem& files, const std::string& directory, Offset base_offset);

}  // namespace oncelog
