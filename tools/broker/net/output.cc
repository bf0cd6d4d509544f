// Sending bytes and ranges of files in their order.
#include "tools/broker/net/output.h"

#include <sys/sendfile.h>

#include <algorithm>
#include <cerrno>
#include <span>
#include <utility>
#include <vector>

#include "tools/broker/net/descriptor.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kCallBytesMax = 256 << 10;  // bounds the time of one sendfile

Error unexpected_end(const File& file) {
  return make_error(ErrorCode::kIo, "unexpected end of file").at(file.path());
}

/// Sends the start of a range through a buffer. Bytes that the socket does not take are read again.
Result<std::size_t> send_copy(Stream& stream, File& file, std::int64_t position,
                              std::size_t bytes) {
  std::vector<std::byte> piece(std::min(bytes, Stream::kPieceBytes));
  ONCELOG_TRY_ASSIGN(const std::size_t count, file.read_at(position, piece));
  if (count == 0) return unexpected_end(file);
  return stream.write(std::span(piece).first(count), false);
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

bool Output::has_message() {
  while (!messages_.empty()) {
    const Encoded& message = messages_.front();
    if (sent_ < message.bytes.size() || file_ < message.files.size()) return true;
    messages_.pop_front();
    sent_ = file_ = 0;
  }
  return false;
}

std::span<const std::byte> Output::next_bytes() const {
  const Encoded& message = messages_.front();
  const bool has_file = file_ < message.files.size();
  const std::size_t until = has_file ? message.files[file_].at : message.bytes.size();
  return std::span(message.bytes).subspan(sent_, until - sent_);
}

void Output::advance_range(std::size_t bytes) {
  FileRange& range = messages_.front().files[file_].range;
  file_sent_ += static_cast<std::int64_t>(bytes);
  if (file_sent_ < range.bytes) return;
  range.file = nullptr;
  ++file_;
  file_sent_ = 0;
  copies_range_ = false;
}

Result<bool> Output::send_up_to(Stream& stream, std::size_t bytes_max) {
  if (stream.is_encrypted()) return send_pieces(stream, bytes_max);
  for (std::size_t total = 0; has_message();) {
    if (total >= bytes_max) return true;
    ONCELOG_TRY_ASSIGN(const std::size_t sent, send_some(stream));
    if (sent == 0) break;
    total += sent;
  }
  return false;
}

Result<bool> Output::send_pieces(Stream& stream, std::size_t bytes_max) {
  thread_local std::vector<std::byte> piece(Stream::kPieceBytes);
  for (std::size_t total = 0;; total += piece.size()) {
    ONCELOG_TRY_ASSIGN(is_flushed_, stream.flush());
    if (!is_flushed_ || !has_message()) return false;
    if (total >= bytes_max) return true;
    ONCELOG_TRY_ASSIGN(const std::size_t size, gather(piece));
    // A flushed stream takes the whole piece.
    ONCELOG_TRY(stream.write(std::span(piece).first(size), has_message()));
  }
}

Result<std::size_t> Output::gather(std::span<std::byte> piece) {
  std::size_t size = 0;
  while (size < piece.size() && has_message()) {
    const std::span<std::byte> room = piece.subspan(size);
    if (const std::span<const std::byte> bytes = next_bytes(); !bytes.empty()) {
      const std::size_t count = std::min(bytes.size(), room.size());
      std::copy_n(bytes.begin(), count, room.begin());
      sent_ += count;
      size += count;
      continue;
    }
    const FileRange& range = messages_.front().files[file_].range;
    const auto left = static_cast<std::size_t>(range.bytes - file_sent_);
    ONCELOG_TRY_ASSIGN(
        const std::size_t count,
        range.file->read_at(range.position + file_sent_, room.first(std::min(left, room.size()))));
    if (count == 0) return unexpected_end(*range.file);
    advance_range(count);
    size += count;
  }
  return size;
}

Result<std::size_t> Output::send_some(Stream& stream) {
  const Encoded& message = messages_.front();
  if (const std::span<const std::byte> bytes = next_bytes(); !bytes.empty()) {
    // What follows goes into the same packets.
    const bool has_more = file_ < message.files.size() || messages_.size() > 1;
    ONCELOG_TRY_ASSIGN(const std::size_t sent, stream.write(bytes, has_more));
    sent_ += sent;
    return sent;
  }
  ONCELOG_TRY_ASSIGN(const std::size_t sent, send_range(stream, message.files[file_].range));
  advance_range(sent);
  return sent;
}

Result<std::size_t> Output::send_range(Stream& stream, const FileRange& range) {
  const auto bytes = std::min(static_cast<std::size_t>(range.bytes - file_sent_), kCallBytesMax);
  while (!copies_range_) {
    off_t position = range.position + file_sent_;
    const ssize_t sent =
        ::sendfile(stream.descriptor(), range.file->native_handle(), &position, bytes);
    if (sent > 0) return static_cast<std::size_t>(sent);
    if (sent == 0) return unexpected_end(*range.file);
    const int error = errno;
    if (error == EAGAIN) return std::size_t{0};
    // Copying also shows whether any other error comes from the file or from the socket.
    copies_range_ = error != EINTR;
    if (error == EINVAL || error == ENOSYS || error == EOPNOTSUPP || error == EPERM)
      sendfile_error_ = system_error("sendfile failed").at(range.file->path());
  }
  return send_copy(stream, *range.file, range.position + file_sent_, bytes);
}

}  // namespace oncelog::tools::broker
