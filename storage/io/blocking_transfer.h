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

/// The error for a failed transfer. It names the file and, except for a sync, the position.
Error transfer_error(const IoRequest& request, const Transfer& transfer);

/// Executes the remainder of `request`. REQUIRES: the request passed `check_request`.
IoCompletion execute(IoRequest request, Transfer transfer);

}  // namespace oncelog
