// Extends the current mirror, or starts another.
#include "txn/log/segment/tail_mirror.h"

#include <algorithm>

#include "storage/io/memory_file.h"
#include "storage/segment/copy_bytes.h"

namespace oncelog {

Result<std::shared_ptr<File>> TailMirror::cover(File& segment, std::int64_t begin,
                                                std::int64_t end) {
  constexpr std::int64_t kGrowthBytesMax = 4 << 20;  // one unsent page keeps all of it
  const std::lock_guard lock(mutex_);
  std::shared_ptr<File> file = file_.lock();
  if (file && begin >= begin_ && end <= end_) return file;
  if (!file || std::max(end, end_) - std::min(begin, begin_) > kGrowthBytesMax) {
    ONCELOG_TRY_ASSIGN(file, make_memory_file(segment.path()));
    file_ = file;
    begin_ = end_ = begin;
  }
  if (begin < begin_) ONCELOG_TRY(copy_bytes(segment, begin, begin_, *file, begin));
  if (end > end_) ONCELOG_TRY(copy_bytes(segment, end_, end, *file, end_));
  begin_ = std::min(begin, begin_);
  end_ = std::max(end, end_);
  return file;
}

}  // namespace oncelog
