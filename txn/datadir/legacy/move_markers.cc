// Interprets `oncelog.moved` and `oncelog.moving`.
#include "txn/datadir/legacy/move_markers.h"

#include <cstdint>
#include <vector>

#include "storage/segment/derived_file.h"

namespace oncelog {

Result<bool> is_legacy_move_destination(FileSystem& files, const std::string& directory) {
  const Result<FileStat> marker = files.stat(directory + '/' + std::string(kMovedFile));
  if (!marker.ok() && marker.error().code != ErrorCode::kNotFound) return marker.error();
  return marker.ok();
}

Status resolve_legacy_move_source(FileSystem& files, const std::string& directory,
                                  const std::function<bool(const std::string&)>& is_online) {
  constexpr std::int64_t kPathBytesMax = 4096;
  const std::string marker = directory + '/' + std::string(kMovingFile);
  const Result<std::vector<std::byte>> bytes = read_whole_file(files, marker, kPathBytesMax);
  if (!bytes.ok()) return bytes.error().code == ErrorCode::kNotFound ? Status{} : bytes.status();
  const std::string destination(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  if (is_online(destination)) return files.unlink(marker);
  return make_error(ErrorCode::kIo, "the log may have been moved to the data directory " +
                                        destination +
                                        ", which is not online; open both directories, or delete "
                                        "this file if that one is lost")
      .at(marker);
}

}  // namespace oncelog
