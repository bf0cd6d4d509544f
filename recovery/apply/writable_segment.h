// The only way to write to an existing segment file, truncate it, or set its modification time.
//
// A segment can share its inode with a hard-linked backup, and its pages with a socket. It is then
// replaced by a copy, atomically and durably, and the copy is changed. Indexes and other derived
// files are never changed in place (storage/segment/derived_file.h).
//
// THREADS  any; one call per file at a time; calls block.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// Opens an existing segment for writing. The returned file has no other hard link.
Result<std::shared_ptr<File>> open_writable_segment(FileSystem& files, const std::string& path);

/// The readers that may still access the bytes that a truncation removes.
enum class TailReaders : std::uint8_t {
  kNone,
  /// They were fetched as a FileRange. `sendfile` lends pages to the socket until the peer has read
  /// them, and a truncation in place would zero the rest of its last page.
  kSockets,
  /// As kSockets, and a FileRange still refers to them.
  kFileRanges,
};

struct SegmentTruncation {
  std::int64_t size = 0;
  TailReaders readers = TailReaders::kNone;
  bool sync = true;        ///< false: the caller syncs a file that was truncated in place
  bool is_synced = false;  ///< the kept bytes are durable, so a copy may be a reflink
};

/// Truncates a segment. kDiskFull if it must be copied and there is no space; nothing has changed.
/// REQUIRES: the file has at least `truncation.size` bytes.
Status truncate_segment(FileSystem& files, const std::string& path,
                        const SegmentTruncation& truncation);

}  // namespace oncelog
