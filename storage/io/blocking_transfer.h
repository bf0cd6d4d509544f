// Executes IoQueue requests with blocking system calls on the calling thread.
//
// THREADS  any.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <span>

#include "oncelog/io_queue.h"

#include "storage/io/transfer.h"

namespace oncelog {

/// The most bytes that Linux transfers in one call; see read(2).
inline constexpr std::size_t kBytesPerCallMax = 0x7ffff000;

/// Fills `parts` with the contents of `buffers` after their first `begin` bytes, as far as they
/// fit. Returns the number of parts used.
std::size_t list_parts(std::span<Buffer> buffers, std::size_t begin, std::span<iovec> parts);

/// Whether `request` is a write that RWF_DSYNC can sync, in place of a second system call.
///
/// Each call with that flag syncs the bytes that it reports as written, so a short write can be
/// continued. A failed call can be repeated too, unlike a failed fdatasync: the repetition writes
/// the bytes again, and does not rely on pages that the failure may have marked as clean.
bool syncs_by_flag(const IoRequest& request);
/// If `error_number` shows that the kernel or a sandbox refuses RWF_DSYNC, changes `request` so
/// that it is written and then synced, and returns true.
bool drop_refused_sync_flag(IoRequest& request, int error_number);

/// The error for a failed transfer. It names the file and, except for a sync, the position.
Error transfer_error(const IoRequest& request, const Transfer& transfer);

/// Executes the remainder of `request`. REQUIRES: the request passed `check_request`.
IoCompletion execute(IoRequest request, Transfer transfer);

}  // namespace oncelog
