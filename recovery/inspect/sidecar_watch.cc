// Keeps a copy of the sidecar, and extends it with the appended records.
#include "recovery/inspect/sidecar_watch.h"

#include <span>
#include <utility>

#include "index/sidecar_file.h"
#include "recovery/plan/decoded_files.h"
#include "storage/segment/file_names.h"

namespace oncelog {

SidecarWatch::SidecarWatch(FileSystem& files, const std::string& directory)
    : files_(files), path_(directory + '/' + std::string(kSidecarFile)), version_(stat()) {}

FileStat SidecarWatch::stat() const {
  const Result<FileStat> found = files_.stat(path_);
  return found.ok() ? *found : FileStat{};
}

Result<bool> SidecarWatch::may_have_new_start() {
  const FileStat now = stat();
  if (is_same_version(now, std::exchange(version_, now))) return false;
  const std::optional<Offset> before = std::exchange(start_, std::nullopt);
  ONCELOG_TRY_ASSIGN(start_, read_start(now));
  return !start_ || start_ != before;
}

/// Nothing if the file is missing, invalid or too large to keep.
Result<std::optional<Offset>> SidecarWatch::read_start(const FileStat& now) {
  constexpr std::int64_t kKeptBytesMax = std::int64_t{64} << 20;
  const Result<FileStat> held = file_ != nullptr ? file_->stat() : Result<FileStat>(FileStat{});
  ONCELOG_TRY(held.status());
  if (held->device != now.device || held->inode != now.inode || now.size <= std::ssize(bytes_)) {
    bytes_ = {};
    file_ = nullptr;
  }
  if (now.size == 0 || now.size > kKeptBytesMax) return std::optional<Offset>();
  if (file_ == nullptr) {
    ONCELOG_TRY_ASSIGN(file_, files_.open(path_, OpenMode::kRead));
  }
  ONCELOG_TRY_ASSIGN(const FileStat opened, file_->stat());
  if (opened.inode != now.inode) return std::optional<Offset>();
  std::vector<std::byte> bytes = std::exchange(bytes_, {});
  const std::size_t known = bytes.size();
  bytes.resize(static_cast<std::size_t>(now.size));
  ONCELOG_TRY_ASSIGN(const std::size_t got, file_->read_at(static_cast<std::int64_t>(known),
                                                           std::span(bytes).subspan(known)));
  const Result<SidecarFile> decoded = decode_sidecar_file(std::span(bytes).first(known + got));
  if (!decoded.ok()) return std::optional<Offset>();
  bytes.resize(static_cast<std::size_t>(decoded->stored.bytes));
  bytes_ = std::move(bytes);
  return std::optional(decoded->sidecar.log_start);
}

}  // namespace oncelog
