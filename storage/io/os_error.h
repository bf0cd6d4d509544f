// Converts errno values to Errors. All code uses this one mapping.
#pragma once

#include <string>

#include "oncelog/result.h"

namespace oncelog {

/// kDiskFull for ENOSPC, EDQUOT and EFBIG, kNotFound for ENOENT, kAlreadyExists for EEXIST, and kIo
/// otherwise.
ErrorCode code_of_errno(int number) noexcept;

/// An error with errno `number` and `path`. `message` names the operation, e.g. "cannot write".
Error os_error(int number, std::string message, std::string path);

/// The error to report for a sync that ran and failed. The kernel may have dropped dirty pages, so
/// callers must not retry: kDiskFull becomes kIo, and the errno of a shortage (shortage.h) becomes
/// EIO and is named in the message.
Error as_sync_failure(Error error);

/// Restores kDiskFull for the sync or close of a file that a retry rewrites from its first byte.
Status as_rewritable(Status synced);

}  // namespace oncelog
