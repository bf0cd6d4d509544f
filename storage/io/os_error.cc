// Converts errno values to Errors.
#include "storage/io/os_error.h"

#include <cerrno>
#include <utility>

#include "storage/base/errno_text.h"
#include "storage/io/shortage.h"

namespace oncelog {

ErrorCode code_of_errno(int number) noexcept {
  switch (number) {
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
      return ErrorCode::kDiskFull;
    case ENOENT:
      return ErrorCode::kNotFound;
    case EEXIST:
      return ErrorCode::kAlreadyExists;
    default:
      return ErrorCode::kIo;
  }
}

Error os_error(int number, std::string message, std::string path) {
  Error error = make_error(code_of_errno(number), std::move(message)).at(std::move(path));
  error.sys_errno = number;
  return error;
}

Error as_sync_failure(Error error) {
  if (error.code == ErrorCode::kDiskFull) error.code = ErrorCode::kIo;
  if (!is_shortage(error)) return error;
  error.message += ": " + errno_text(error.sys_errno);
  error.sys_errno = EIO;
  return error;
}

Status as_rewritable(Status synced) {
  if (synced.ok() || code_of_errno(synced.error().sys_errno) != ErrorCode::kDiskFull) return synced;
  Error error = std::move(synced).error();
  error.code = ErrorCode::kDiskFull;
  return error;
}

}  // namespace oncelog
