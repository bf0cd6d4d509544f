// Validation of an IoRequest, shared by the queues.
#pragma once

#include <cstddef>

#include "oncelog/io_queue.h"

namespace oncelog {

/// Returns kInvalidArgument for a missing file, an invalid range or a read without exactly one
/// buffer, and kUnsupported for a file without a native descriptor. The queue completes such a
/// request without any I/O.
Status check_request(const IoRequest& request);

/// The bytes that a request transfers, which is 0 for a sync.
std::size_t request_bytes(const IoRequest& request);

}  // namespace oncelog
