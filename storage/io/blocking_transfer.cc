// Executes IoQueue requests with blocking system calls on the calling thread.
#include "storage/io/blocking_transfer.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/os_error.h"
#include "storage/io/request_check.h"

namespace oncelog {
namespace {

constexpr std::size_t kPartsOnStack = 128;  // further parts need another system call

const char* failure_message(IoRequest::Kind kind) {
  switch (kind) {
    case IoRequest::Kind::kWrite:
      return "cannot write";
    case IoRequest::Kind::kSync:
      return "cannot sync";
    case IoRequest::Kind::kRead:
      return "cannot read";
  }
  return "I/O failed";
}

/// Makes one system call for the remaining bytes. Returns the count, or -1 with errno set.
std::int64_t call(IoRequest& request, const Transfer& transfer) {
  const int fd = request.file->native_handle();
  const std::size_t begin = transfer.bytes_done();
  const std::int64_t position = request.position + static_cast<std::int64_t>(begin);
  // Clearing the array would cost more than the rest of a small write. `list` fills what is used.
  std::array<iovec, kPartsOnStack> parts;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  const auto list = [&] { return static_cast<int>(list_parts(request.buffers, begin, parts)); };
  std::int64_t result = -1;
  switch (request.kind) {
    case IoRequest::Kind::kWrite:
      if (syncs_by_flag(request)) {
        result = ::pwritev2(fd, parts.data(), list(), position, RWF_DSYNC);
        if (result >= 0 || !drop_refused_sync_flag(request, errno)) break;
      }
      result = ::pwritev(fd, parts.data(), list(), position);
      break;
    case IoRequest::Kind::kSync:
      result = ::fdatasync(fd);
      break;
    case IoRequest::Kind::kRead:
      result = ::preadv(fd, parts.data(), list(), position);
      break;
  }
  return result;
}

}  // namespace

std::size_t list_parts(std::span<Buffer> buffers, std::size_t begin, std::span<iovec> parts) {
  std::size_t count = 0;
  std::size_t skip = begin;
  for (Buffer& buffer : buffers) {
    if (count == parts.size()) break;  // handled like a short transfer
    const std::size_t skipped = std::min(skip, buffer.size());
    skip -= skipped;
    if (skipped == buffer.size()) continue;
    parts[count++] = {buffer.mutable_bytes().data() + skipped, buffer.size() - skipped};
  }
  return count;
}

bool syncs_by_flag(const IoRequest& request) {
  return request.kind == IoRequest::Kind::kWrite && request.then_sync && request.sync_bytes > 0 &&
         static_cast<std::size_t>(request.sync_bytes) <= request_bytes(request);
}

/// If the cause is another one, the plain write or its sync fails with the same error.
bool drop_refused_sync_flag(IoRequest& request, int error_number) {
  const bool is_refusal = error_number == EOPNOTSUPP || error_number == ENOSYS ||
                          error_number == EPERM || error_number == EINVAL;
  if (!is_refusal || !syncs_by_flag(request)) return false;
  request.sync_bytes = 0;
  return true;
}

Error transfer_error(const IoRequest& request, const Transfer& transfer) {
  const int number = transfer.error_number();
  if (number == EBADF) {  // the File was closed, or its mode forbids the operation
    Status still_open = request.file->stat().status();
    if (!still_open.ok()) return std::move(still_open).error();
  }
  Error error = os_error(number, failure_message(request.kind), request.file->path());
  if (request.kind == IoRequest::Kind::kSync) return as_sync_failure(std::move(error));
  error.position = request.position + static_cast<std::int64_t>(transfer.bytes_done());
  return error;
}

IoCompletion execute(IoRequest request, Transfer transfer) {
  ONCELOG_ASSERT(request.file != nullptr);
  IoCompletion completion;
  completion.kind = request.kind;
  completion.token = request.token;
  completion.path = IoPath::kBlocking;
  Transfer::Next next = transfer.needs_os() ? Transfer::Next::kContinue : Transfer::Next::kDone;
  while (next == Transfer::Next::kContinue)
    next = transfer.advance_blocking(call(request, transfer));
  if (next == Transfer::Next::kFail) {
    completion.status = transfer_error(request, transfer);
  } else if (request.kind == IoRequest::Kind::kRead) {
    completion.bytes = static_cast<std::int64_t>(transfer.bytes_done());
  }
  completion.synced = completion.status.ok() && syncs_by_flag(request);
  completion.buffers = std::move(request.buffers);
  return completion;  // the file is released before the completion is delivered
}

}  // namespace oncelog
