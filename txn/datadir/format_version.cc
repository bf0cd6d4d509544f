// Stores the version once, and only if the disk has room to spare.
#include "txn/datadir/format_version.h"

#include <cstddef>
#include <vector>

#include "recovery/inspect/format_file.h"
#include "storage/segment/derived_file.h"
#include "txn/datadir/startup_scan.h"

namespace oncelog {
namespace {

/// What remains free after the version is stored: enough for the offset checkpoints of a deletion.
constexpr std::size_t kFormatMarginBytes = 64 << 10;

}  // namespace

Status FormatVersion::load() {
  ONCELOG_TRY_ASSIGN(const bool exists, load_format_version(files_, data_dir_));
  is_stored_ = exists;
  return {};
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
  ONCELOG_TRY(save_format_version(files_, data_dir_));
  is_stored_ = true;
  return {};
}

}  // namespace oncelog
