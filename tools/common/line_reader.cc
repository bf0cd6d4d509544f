// Reading standard input line by line.
#include "tools/common/line_reader.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>

#include <poll.h>

#include "tools/common/interrupt.h"
#include "tools/common/text.h"
#include "tools/common/text_pieces.h"

namespace oncelog::tools {
namespace {

constexpr const char* kName = "standard input";

}  // namespace

bool LineReader::wait_for_input(std::int64_t timeout_ns) const {
  pollfd input{fd_, POLLIN, 0};
  const auto timeout_ms = std::clamp<std::int64_t>(timeout_ns / 1'000'000, 0, INT_MAX);
  return ::poll(&input, 1, static_cast<int>(timeout_ms)) > 0;
}

Status LineReader::refill() {
  constexpr std::size_t kChunkBytes = 64 << 10;
  ONCELOG_TRY(before_read_());
  buffer_.resize(kChunkBytes);
  consumed_ = 0;
  wait_for_input_or_interrupt(fd_);
  const ssize_t count = pending_interrupt() != 0 ? 0 : ::read(fd_, buffer_.data(), buffer_.size());
  const int failure = errno;
  buffer_.resize(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  at_end_ = count == 0;
  if (count >= 0 || failure == EINTR || failure == EAGAIN) return {};
  Error error = make_error(ErrorCode::kIo, text("cannot read line {}", lines_));
  error.sys_errno = failure;
  return std::move(error).at(kName);
}

Result<std::optional<std::string_view>> LineReader::next() {
  line_.clear();
  TextPieces pieces(line_);
  ++lines_;
  while (!at_end_) {
    const std::size_t end = std::min(buffer_.find('\n', consumed_), buffer_.size());
    if (pieces.size() + end - consumed_ > line_bytes_max_) {
      return make_error(ErrorCode::kMessageTooLarge,
                        text("line {} is longer than {} bytes", lines_, line_bytes_max_))
          .at(kName);
    }
    pieces.append(std::string_view(buffer_).substr(consumed_, end - consumed_));
    consumed_ = end + 1;
    if (end < buffer_.size()) break;
    ONCELOG_TRY(refill());
  }
  pieces.join();
  if (at_end_ && (line_.empty() || pending_interrupt() != 0))
    return std::optional<std::string_view>{};
  return std::optional<std::string_view>(line_);
}

}  // namespace oncelog::tools
