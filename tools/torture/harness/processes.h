// Makes the shared support for child processes available throughout torture.
#pragma once

#include "tools/common/process/channel.h"
#include "tools/common/process/child.h"
#include "tools/common/process/open_when_free.h"

namespace oncelog::torture {

using tools::Channel;
using tools::Child;
using tools::ExitStatus;
using tools::open_when_free;
using tools::Received;
using tools::WorkerPool;

}  // namespace oncelog::torture
