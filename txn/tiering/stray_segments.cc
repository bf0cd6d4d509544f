// Sealed segments are hard-linked, so that they take no more space. No batch is parsed, so
// corruption is no obstacle.
#include "txn/tiering/stray_segments.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "storage/segment/file_names.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {
namespace {

Status copy_stray_segment(FileSystem& files, const LogSegment& segment, const std::string& path) {
  constexpr std::int64_t kChunkBytes = 1 << 20;
  const auto source = files.open(segment.path(".log"), OpenMode::kRead);
  if (!source.ok()) return source.error().code == ErrorCode::kNotFound ? Status() : source.status();
  ONCELOG_TRY_ASSIGN(const auto target, files.open(path, OpenMode::kCreateExclusive));
  std::vector<std::byte> chunk;
  for (std::int64_t position = 0; position < segment.size(); position += std::ssize(chunk)) {
    chunk.resize(static_cast<std::size_t>(std::min(kChunkBytes, segment.size() - position)));
    ONCELOG_TRY_ASSIGN(const std::size_t count, (*source)->read_at(position, chunk));
    if (count == 0) break;
    chunk.resize(count);
    ONCELOG_TRY(target->write_at(position, chunk));
  }
  ONCELOG_TRY(target->sync());
  return target->close();
}

}  // namespace

Result<std::string> keep_stray_segments(SyncStep& step, Offset first, Offset end) {
  Io& io = step.services().io();
  FileSystem& files = io.files();
  const std::shared_ptr<const SegmentList> list = step.state().list;
  const std::string source = step.core().directory();
  const std::string parent = source.substr(0, source.rfind('/'));
  const Uuid id = make_uuid(source, io.clock().wall_ms(), io.clock().monotonic_ns());
  std::string directory =
      parent + '/' + marked_directory_name(step.core().name(), DirectoryState::kStray, hex_of(id));
  ONCELOG_TRY(files.make_directory(directory));

  std::vector<std::string> paths;
  const auto fill = [&]() -> Status {
    for (const std::shared_ptr<LogSegment>& segment : list->segments) {
      if (segment->next_offset() <= first || segment->base_offset() >= end) continue;
      paths.push_back(directory + '/' + file_name(FileKind::kLog, segment->base_offset()));
      if (segment == list->segments.back() || !files.link(segment->path(".log"), paths.back()).ok())
        ONCELOG_TRY(copy_stray_segment(files, *segment, paths.back()));
    }
    ONCELOG_TRY(files.sync_directory(directory));
    ONCELOG_TRY(files.sync_directory(parent));
    // A move or a reload replaces all segments, whose files may then have looked missing.
    ONCELOG_TRY(step.observe());
    if (std::ranges::count(step.state().list->segments, list->segments.back()) > 0) return {};
    return cancelled_error(source);
  };
  const Status filled = fill();
  if (filled.ok()) return directory;
  for (const std::string& path : paths)  // the log still has the records
    static_cast<void>(files.unlink(path));
  static_cast<void>(files.remove_directory(directory));
  return filled.error();
}

}  // namespace oncelog
