// Removes and writes files without stalling the commits of other logs.
//
// With `discard`, no flush completes while the file system reports freed blocks to the disk: about
// 0.7 ms per MiB, measured on ext4. So a large file is shrunk in pieces before it is unlinked.
//
// INVARIANTS  Shrinking changes no byte that anyone can still read. It needs proof that the file
// has no other name or descriptor, and it never splits a page-cache folio, which `sendfile` may
// have lent to a socket. A file without that proof is unlinked at once.
// THREADS  any; calls block.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// The size of the largest page-cache folio: 2 MiB with 4 KiB pages. Folios are aligned to their
/// size, so a truncation to a multiple of this drops whole folios, as `unlink` does. Any other
/// truncation may zero the rest of a folio in place.
std::int64_t removal_piece_bytes();

struct RemovedPiece {
  std::int64_t bytes = 0;  ///< freed now, or when the file's last descriptor is closed
  bool is_unlinked = false;
};

/// Frees the last piece of a deleted file, or else unlinks it. A missing file counts as unlinked.
Result<RemovedPiece> remove_piece(FileSystem& files, const std::string& path);

/// Calls `remove_piece` until the file is unlinked.
Status remove_throttled(FileSystem& files, const std::string& path);

/// Tries to evict the page at `position` from the page cache, with a sync if needed. True proves
/// that a truncation there cannot change a page that was lent to a socket or pipe.
Result<bool> evict_page(File& file, std::int64_t position);

/// Waits for the writes that `File::start_writeback` began for the range; they are durable only
/// after `sync`. Only one of the two reports an error, so treat it as a failed sync.
Status wait_for_writeback(const File& file, std::int64_t position, std::int64_t bytes);

}  // namespace oncelog
