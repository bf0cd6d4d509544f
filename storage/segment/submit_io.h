// How the parts of the commit path hand their operations to the shard.
#pragma once

#include <functional>

#include "oncelog/io_queue.h"

namespace oncelog {

/// Where a writer hands its operations; the shard routes the completion back.
using SubmitIo = std::function<void(IoRequest, std::function<void(IoCompletion&&)>)>;

}  // namespace oncelog
