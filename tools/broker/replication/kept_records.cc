// Names stray directories, and copies batches into them.
#include "tools/broker/replication/kept_records.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "tools/broker/topics/data_directories.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

/// Each page becomes a segment.
Status copy_pages(FileSystem& files, const Log& log, Offset offset, const std::string& directory) {
  FetchBuffer buffer;
  while (true) {
    ONCELOG_TRY_ASSIGN(
        const FetchPage page,
        log.fetch({.offset = offset, .bytes_max = 16 << 20, .isolation = Isolation::kAcknowledged},
                  buffer));
    if (page.batches().empty()) break;
    const std::string path =
        text("{}/{:020}.log", directory, page.batches().front().header().base_offset);
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       files.open(path, OpenMode::kCreateExclusive));
    std::int64_t position = 0;
    for (const RecordBatchView& batch : page.batches()) {
      ONCELOG_TRY(file->write_at(position, batch.bytes()));
      position += std::ssize(batch.bytes());
    }
    ONCELOG_TRY(file->sync());
    ONCELOG_TRY(file->close());
    offset = page.next_offset;
  }
  ONCELOG_TRY(files.sync_directory(directory));
  return files.sync_directory(data_dir_of(directory));
}

}  // namespace

std::string free_stray_path(Io& io, const TopicPartition& name, const std::string& directory) {
  constexpr std::size_t kNameBytesMax = 255;
  for (std::int64_t unique = io.clock().wall_ms();; ++unique) {
    const std::string suffix = text("-{}.{:032x}-stray", name.partition, unique);
    std::string path = text("{}/{}{}", data_dir_of(directory),
                            name.topic.substr(0, kNameBytesMax - suffix.size()), suffix);
    if (!io.files().stat(path).ok()) return path;
  }
}

Status remove_flat_directory(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  for (const DirEntry& entry : entries)
    ONCELOG_TRY(files.unlink(directory + '/' + entry.name));
  return files.remove_directory(directory);
}

Result<std::string> keep_records_from(Io& io, const Log& log, Offset offset) {
  std::string directory = free_stray_path(io, log.name(), log.directory());
  ONCELOG_TRY(io.files().make_directory(directory));
  const Status copied =
      copy_pages(io.files(), log, std::max(offset, log.offsets().local_start), directory);
  if (copied.ok()) return directory;
  static_cast<void>(remove_flat_directory(io.files(), directory));  // the log still has the records
  return copied.error();
}

}  // namespace oncelog::tools::broker
