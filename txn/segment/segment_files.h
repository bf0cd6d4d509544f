// Creating and cutting segment files: the blocking steps of roll and truncate.
//
// INVARIANTS  Every step is durable before it returns.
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

#include "recovery/apply/writable_segment.h"
#include "storage/segment/file_names.h"

namespace oncelog {

/// The files of a segment. The log comes first: an index without its log is a leftover, and a log
/// without its index gets a new one.
inline constexpr std::array kSegmentFileKinds{FileKind::kLog, FileKind::kOffsetIndex,
                                              FileKind::kTimeIndex, FileKind::kTxnIndex};

/// The path of a segment's files without extension, below its directory: 20 digits.
std::string file_stem(Offset base_offset);

/// Creates an empty .log durably and removes leftovers of its indexes. An empty file that is there
/// already (a roll that failed half-way) is taken over; one with content is kAlreadyExists.
Result<std::shared_ptr<File>> create_segment_file(FileSystem& files, const std::string& directory,
                                                  Offset base_offset);

struct CutOptions {
  Offset offset = 0;  ///< first offset to go; a batch that reaches it goes whole
  TailReaders readers = TailReaders::kNone;
};
/// Removes everything at or above `offset` from the segment files of a directory, snapshots above
/// it included, from the end backwards. The segment that holds `offset` stays, perhaps empty, and
/// has no other hard link afterwards.
Status cut_segment_files(FileSystem& files, const std::string& directory,
                         const CutOptions& options);

/// Gives files of one base the names that mark them as deleted, as far as they are there, and adds
/// those to `renamed`.
Status mark_deleted(FileSystem& files, const std::string& directory, Offset base_offset,
                    std::span<const FileKind> kinds, std::vector<std::string>& renamed);

/// Removes the ".cleaned" files of a base, as far as they are there.
Status remove_cleaned_files(FileSystem& files, const std::string& directory, Offset base_offset);

/// Removes all segments and snapshots and creates an empty segment at `offset`.
Status restart_segment_files(FileSystem& files, const std::string& directory, Offset offset);

}  // namespace oncelog
