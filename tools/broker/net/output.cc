// Sending bytes and ranges of files in their order.
#include "tools/broker/net/output.h"

#include <sys/sendfile.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>
#include <vector>

#include "tools/broker/net/descriptor.h"

namespace oncelog::tools::broker {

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
  ssize_t sent = 0;
  if (sent_ < until) {
    // What follows goes into the same packets.
    const int more = has_file || messages_.size() > 1 ? MSG_MORE : 0;
    sent = ::send(socket, &message.bytes[sent_], until - sent_, MSG_NOSIGNAL | more);
    if (sent > 0) sent_ += static_cast<std::size_t>(sent);
  } else {
    FileRange& range = message.files[file_].range;
    off_t position = range.position + file_sent_;
    sent = ::sendfile(socket, range.file->native_handle(), &position,
                      static_cast<std::size_t>(range.bytes - file_sent_));
    if (sent == 0)
      return make_error(ErrorCode::kIo, "unexpected end of file").at(range.file->path());
    if (sent > 0) file_sent_ += sent;
    if (file_sent_ == range.bytes) {
      range.file = nullptr;
      ++file_;
      file_sent_ = 0;
    }
  }
  if (sent >= 0) return static_cast<std::size_t>(sent);
  if (errno == EINTR) return send_some(socket);
  if (errno == EAGAIN) return std::size_t{0};
  return system_error("cannot send");
}

}  // namespace oncelog::tools::broker
