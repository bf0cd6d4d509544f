// Sending bytes and ranges of files in their order.
#include "tools/broker/net/output.h"

#include <sys/sendfile.h>

#include <algorithm>
#include <cerrno>
#include <climits>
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
  if (messages_.empty() || !message.inserts.empty() ||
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
    if (sent_.byte < message.bytes.size() || sent_.insert < message.inserts.size()) return true;
    messages_.pop_front();
    sent_ = {};
  }
  return false;
}

std::span<std::byte> Output::bytes_at(const Place& place) {
  Encoded& message = messages_.front();
  const std::span<std::byte> rest = std::span(message.bytes).subspan(place.byte);
  if (place.insert == message.inserts.size()) return rest;
  const Encoded::Insert& insert = message.inserts[place.insert];
  if (place.byte < insert.at) return rest.first(insert.at - place.byte);
  return insert.copied.empty() ? insert.copied : insert.copied.subspan(place.in_insert);
}

void Output::advance(Place& place, std::size_t bytes) const {
  const Encoded& message = messages_.front();
  if (place.insert == message.inserts.size() || place.byte < message.inserts[place.insert].at) {
    place.byte += bytes;
    return;
  }
  place.in_insert += bytes;
  if (place.in_insert == message.inserts[place.insert].size())
    place = {place.byte, place.insert + 1, 0};
}

void Output::advance_range(std::size_t bytes) {
  const std::size_t insert = sent_.insert;
  advance(sent_, bytes);
  if (sent_.insert == insert) return;
  messages_.front().inserts[insert].range.file = nullptr;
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
    if (const std::span<const std::byte> bytes = bytes_at(sent_); !bytes.empty()) {
      const std::size_t count = std::min(bytes.size(), room.size());
      std::copy_n(bytes.begin(), count, room.begin());
      advance(sent_, count);
      size += count;
      continue;
    }
    const FileRange range = unsent_range();
    const auto left = static_cast<std::size_t>(range.bytes);
    ONCELOG_TRY_ASSIGN(
        const std::size_t count,
        range.file->read_at(range.position, room.first(std::min(left, room.size()))));
    if (count == 0) return unexpected_end(*range.file);
    advance_range(count);
    size += count;
  }
  return size;
}

FileRange Output::unsent_range() const {
  FileRange range = messages_.front().inserts[sent_.insert].range;
  range.position += static_cast<std::int64_t>(sent_.in_insert);
  range.bytes -= static_cast<std::int64_t>(sent_.in_insert);
  return range;
}

Result<std::size_t> Output::send_some(Stream& stream) {
  if (!bytes_at(sent_).empty()) return send_memory(stream);
  ONCELOG_TRY_ASSIGN(const std::size_t sent, send_range(stream, unsent_range()));
  advance_range(sent);
  return sent;
}

/// Sends the bytes and copies up to the next file range in one system call.
Result<std::size_t> Output::send_memory(Stream& stream) {
  thread_local std::vector<iovec> pieces;
  pieces.clear();
  Place end = sent_;
  for (auto bytes = bytes_at(end); !bytes.empty() && pieces.size() < IOV_MAX;
       bytes = bytes_at(end)) {
    pieces.push_back({bytes.data(), bytes.size()});
    advance(end, bytes.size());
  }
  // What follows goes into the same packets.
  const bool has_more = end.insert < messages_.front().inserts.size() || !bytes_at(end).empty() ||
                        messages_.size() > 1;
  ONCELOG_TRY_ASSIGN(const std::size_t sent, pieces.size() == 1
                                                 ? stream.write(bytes_at(sent_), has_more)
                                                 : stream.write_pieces(pieces, has_more));
  for (std::size_t left = sent; left > 0;) {
    const std::size_t count = std::min(left, bytes_at(sent_).size());
    advance(sent_, count);
    left -= count;
  }
  return sent;
}

Result<std::size_t> Output::send_range(Stream& stream, const FileRange& range) {
  const auto bytes = std::min(static_cast<std::size_t>(range.bytes), kCallBytesMax);
  while (!copies_range_) {
    off_t position = range.position;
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
  return send_copy(stream, *range.file, range.position, bytes);
}

}  // namespace oncelog::tools::broker
