// Copies bytes between files, a piece at a time.
#include "storage/segment/copy_bytes.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

namespace oncelog {
namespace {

constexpr std::int64_t kPieceBytes = 1 << 20;

}  // namespace

Status copy_bytes(File& source, std::int64_t begin, std::int64_t end, File& target,
                  std::int64_t at) {
  ONCELOG_TRY_ASSIGN(const std::int64_t reached,
                     copy_available_bytes(source, begin, end, target, at));
  if (reached >= end) return {};
  return make_error(ErrorCode::kIo, "the file became shorter").at(source.path(), reached);
}

Result<std::int64_t> copy_available_bytes(File& source, std::int64_t begin, std::int64_t end,
                                          File& target, std::int64_t at) {
  if (begin >= end) return begin;
  std::vector<std::byte> buffer(static_cast<std::size_t>(std::min(kPieceBytes, end - begin)));
  for (std::int64_t from = begin; from < end;) {
    const auto wanted = static_cast<std::size_t>(
        std::min<std::int64_t>(end - from, static_cast<std::int64_t>(buffer.size())));
    ONCELOG_TRY_ASSIGN(const std::size_t got,
                       source.read_at(from, std::span(buffer).first(wanted)));
    if (got == 0) return from;
    ONCELOG_TRY(target.write_at(at + from - begin, std::span(buffer).first(got)));
    from += static_cast<std::int64_t>(got);
  }
  return end;
}

}  // namespace oncelog
