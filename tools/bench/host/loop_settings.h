// Makes a loop device report no volatile write cache, for as long as it is mounted.
//
// The kernel keeps a loop device's queue settings for its next user, whose flushes would then be
// dropped. So a separate process changes them. It keeps the device attached until it has restored
// them, which also works if the benchmark or the disk's server is killed.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "tools/common/process/channel.h"

namespace oncelog::tools::bench {

/// The body of that process, which must be outside the device's mount namespace. Returns when the
/// device is unmounted, or when `channel` is closed without a request.
void keep_loop_settings(const Channel& channel);

/// Asks the process at the other end of `channel` to disable the write cache of the mounted
/// `device`, and to split its requests at kBytesPerIo.
///
/// Errors:
/// - kIo: the device cannot be opened, a setting cannot be written, or the process has exited.
Status disable_write_cache(const Channel& channel, const std::string& device);

}  // namespace oncelog::tools::bench
