// Passes an open descriptor to another process over a Unix socket.
#pragma once

#include "storage/io/unique_fd.h"

namespace oncelog::tools {

bool send_descriptor(int channel, int descriptor);
/// Returns an invalid descriptor if the other end is closed.
UniqueFd receive_descriptor(int channel);

}  // namespace oncelog::tools
