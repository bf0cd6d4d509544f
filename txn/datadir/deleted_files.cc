// Tracks when deleted files are due for removal.
#include "txn/datadir/deleted_files.h"

#include <iterator>
#include <limits>
#include <utility>

namespace oncelog {

void DeletedFiles::add(std::string path, std::int64_t due_ms) {
  files_.insert_or_assign(std::move(path), due_ms);
}

std::vector<std::string> DeletedFiles::take_due(std::int64_t now_ms, std::size_t count_max) {
  std::vector<std::string> due;
  for (auto file = files_.begin(); file != files_.end() && due.size() < count_max;) {
    const auto next = std::next(file);
    if (file->second <= now_ms) due.push_back(std::move(files_.extract(file).key()));
    file = next;
  }
  return due;
}

std::vector<std::string> DeletedFiles::take_all() {
  return take_due(std::numeric_limits<std::int64_t>::max(), files_.size());
}

}  // namespace oncelog
