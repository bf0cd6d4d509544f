// FORMAT  "crc32c", a blank and eight lowercase hexadecimal digits.
#include "tools/common/metadata/checked_text.h"

#include <span>

#include "storage/base/crc32c.h"
#include "tools/common/text.h"

namespace oncelog::tools {

std::string with_checksum(std::string_view lines) {
  return text("crc32c {:08x}\n{}", crc32c(std::as_bytes(std::span(lines))), lines);
}

std::optional<std::string> checked_lines(std::string_view contents) {
  const std::string_view lines = contents.substr(contents.find('\n') + 1);
  if (with_checksum(lines) != contents) return std::nullopt;
  return std::string(lines);
}

}  // namespace oncelog::tools
