// Sending bytes and ranges of files in their order.
#include "tools/broker/net/output.h"

#include <sys/sendfile.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <span>
#include <utility>
#include <vector>

#include "tools/broker/net/descriptor.h"

namespace oncelog::tools::broker {
namespace {

/// Returns the number of bytes that the socket took, which is 0 if it is full.
Result<std::size_t> send_bytes(int socket, std::span<const std::byte> bytes, int flags) {
  while (true) {
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL | flags);
    if (sent >= 0) return static_cast<std::size_t>(sent);
    if (errno == EAGAIN) return std::size_t{0};
    if (errno != EINTR) return system_error("cannot send");
  }
}

Error unexpected_end(const File& file) {
  return make_error(ErrorCode::kIo, "unexpected end of file").at(file.path());
}

/// Sends the start of a range through a buffer. Bytes that the socket does not take are read again.
Result<std::size_t> send_copy(int socket, File& file, std::int64_t position, std::size_t bytes) {
  constexpr std::size_t kPieceBytes = 64 << 10;
  std::vector<std::byte> piece(std::min(bytes, kPieceBytes));
  ONCELOG_TRY_ASSIGN(const std::size_t count, file.read_at(position, piece));
  if (count == 0) return unexpected_end(file);
  return send_bytes(socket, std::span(piece).first(count), 0);
}

}  // namespace

void Output::add(Encoded message) {
  constexpr std::size_t kJoinedBytesMax = 64 << 10;
  if (messages_.empty() || !message.files.empty() || !message.charges.empty() ||
      messages_.back().bytes.size() + message.bytes.size() > kJoinedBytesMax) {
    messages_.push_back(std::move(message));
    return;
  }
  std::vector<std::byte>& last = messages_.back().bytes;
  last.insert(last.end(), message.bytes.begin(), message.bytes.end());
}

Status Output::send_to(int socket) {
  while (!messages_.empty()) {
    const Encoded& message = messages_.front();
    if (sent_ == message.bytes.size() && file_ == message.files.size()) {
      messages_.pop_front();
      sent_ = file_ = 0;
      continue;
    }
    ONCELOG_TRY_ASSIGN(const std::size_t sent, send_some(socket));
    if (sent == 0) return {};
  }
  return {};
}

Result<std::size_t> Output::send_some(int socket) {
  Encoded& message = messages_.front();
  const bool has_file = file_ < message.files.size();
  const std::size_t until = has_file ? message.files[file_].at : message.bytes.size();
  if (sent_ < until) {
    // What follows goes into the same packets.
    const int more = has_file || messages_.size() > 1 ? MSG_MORE : 0;
    const auto bytes = std::span(message.bytes).subspan(sent_, until - sent_);
    ONCELOG_TRY_ASSIGN(const std::size_t sent, send_bytes(socket, bytes, more));
    sent_ += sent;
    return sent;
  }
  FileRange& range = message.files[file_].range;
  ONCELOG_TRY_ASSIGN(const std::size_t sent, send_range(socket, range));
  file_sent_ += static_cast<std::int64_t>(sent);
  if (file_sent_ == range.bytes) {
    range.file = nullptr;
    ++file_;
    file_sent_ = 0;
    copies_range_ = false;
  }
  return sent;
}

Result<std::size_t> Output::send_range(int socket, const FileRange& range) {
  const auto bytes = static_cast<std::size_t>(range.bytes - file_sent_);
  while (!copies_range_) {
    off_t position = range.position + file_sent_;
    const ssize_t sent = ::sendfile(socket, range.file->native_handle(), &position, bytes);
    if (sent > 0) return static_cast<std::size_t>(sent);
    if (sent == 0) return unexpected_end(*range.file);
    const int error = errno;
    if (error == EAGAIN) return std::size_t{0};
    // Copying also shows whether any other error comes from the file or from the socket.
    copies_range_ = error != EINTR;
    if (error == EINVAL || error == ENOSYS || error == EOPNOTSUPP || error == EPERM)
      sendfile_error_ = system_error("sendfile failed").at(range.file->path());
  }
  return send_copy(socket, *range.file, range.position + file_sent_, bytes);
}

}  // namespace oncelog::tools::broker
