// Reading standard input line by line.
#include "tools/common/line_reader.h"

#include <cerrno>

namespace oncelog::tools {
namespace {

constexpr const char* kName = "standard input";

}  // namespace

Result<std::optional<std::string_view>> LineReader::next() {
  line_.clear();
  ++lines_;
  errno = 0;
  int byte = ::getc_unlocked(in_);
  const bool any = byte != EOF;
  for (; byte != EOF && byte != '\n'; byte = ::getc_unlocked(in_)) {
    if (line_.size() == line_bytes_max_) {
      return make_error(ErrorCode::kMessageTooLarge, "line " + std::to_string(lines_) +
                                                         " is longer than " +
                                                         std::to_string(line_bytes_max_) + " bytes")
          .at(kName);
    }
    line_ += static_cast<char>(byte);
  }
  if (std::ferror(in_) != 0) {
    Error error = make_error(ErrorCode::kIo, "cannot read line " + std::to_string(lines_));
    error.sys_errno = errno;
    return std::move(error).at(kName);
  }
  if (!any) return std::optional<std::string_view>{};
  return std::optional<std::string_view>(line_);
}

}  // namespace oncelog::tools
