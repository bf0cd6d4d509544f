// Reads and writes `oncelog.format`.
#include "txn/datadir/format_version.h"

#include <cstddef>
#include <vector>

#include "oncelog/state_file.h"

#include "storage/base/unknown_version.h"
#include "storage/internal/own_files.h"
#include "storage/segment/derived_file.h"
#include "txn/datadir/startup_scan.h"

namespace oncelog {
namespace {

/// Releases 0.1.6 to 0.1.9 refuse a directory in which a state file has another version than 1.
constexpr StateFile kStoredFormat{
    .name = kFormatFile,
    .remedy = "delete it, unless a later release of oncelog has opened the directory",
    .version_line = "version=2",
    .bytes_max = 4096};
/// What remains free after the version is stored: enough for the offset checkpoints of a deletion.
constexpr std::size_t kFormatMarginBytes = 64 << 10;

}  // namespace

Status refuse_later_format(FileSystem& files, const std::string& data_dir) {
  const Status loaded = FormatVersion(files, data_dir).load();
  return !loaded.ok() && is_unknown_version(loaded.error()) ? loaded : Status{};
}

Status FormatVersion::load() {
  const Result<StateText> text = kStoredFormat.load(files_, data_dir_);
  is_stored_ = text.ok();
  if (text.ok() || text.error().code == ErrorCode::kNotFound) return {};
  return unsupported_if_unknown_version(text.error());
}

Status FormatVersion::store() {
  const std::lock_guard lock(mutex_);
  return is_stored() ? Status{} : save();
}

Status FormatVersion::store_if_room() {
  const std::lock_guard lock(mutex_);
  if (is_stored()) return {};
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(data_dir_));
  if (is_blank_listing(entries)) return save();
  // Only a write shows that there is room, because the reported free space ignores quotas.
  const std::string margin = data_dir_ + '/' + temp_file_name("margin");
  Status saved = write_file(files_, margin, std::vector<std::byte>(kFormatMarginBytes), false);
  if (saved.ok()) saved = save();
  static_cast<void>(remove_if_exists(files_, margin));  // or else the next start removes it
  return saved;
}

/// REQUIRES: mutex_ is held.
Status FormatVersion::save() {
  ONCELOG_TRY(kStoredFormat.save(files_, data_dir_, ""));
  is_stored_ = true;
  return {};
}

}  // namespace oncelog
