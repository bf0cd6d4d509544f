// Validation of an IoRequest, shared by the queues.
#include "storage/io/request_check.h"

#include <limits>

namespace oncelog {

std::size_t request_bytes(const IoRequest& request) {
  if (request.kind == IoRequest::Kind::kSync) return 0;
  std::size_t bytes = 0;
  for (const Buffer& buffer : request.buffers)
    bytes += buffer.size();
  return bytes;
}

Status check_request(const IoRequest& request) {
  const auto invalid = [](const std::string& what) {
    return make_error(ErrorCode::kInvalidArgument, what);
  };
  if (request.file == nullptr) return invalid("I/O request has no file");
  if (request.file->native_handle() < 0) {
    return make_error(ErrorCode::kUnsupported, "the file has no native descriptor")
        .at(request.file->path());
  }
  if (request.kind == IoRequest::Kind::kSync) return {};
  if (request.kind == IoRequest::Kind::kRead && request.buffers.size() != 1) {
    return invalid("a read needs exactly one buffer").at(request.file->path());
  }
  const auto bytes = static_cast<std::int64_t>(request_bytes(request));
  if (request.position < 0 || bytes > std::numeric_limits<std::int64_t>::max() - request.position) {
    return invalid("invalid file range of " + std::to_string(bytes) + " bytes at position " +
                   std::to_string(request.position))
        .at(request.file->path(), request.position);
  }
  return {};
}

}  // namespace oncelog
