// The callback through which segment and journal writers submit I/O to their shard.
#pragma once

#include <functional>

#include "oncelog/io_queue.h"

namespace oncelog {

/// Submits an operation. The shard passes its completion to the second argument.
using SubmitIo = std::function<void(IoRequest, std::function<void(IoCompletion&&)>)>;

}  // namespace oncelog
