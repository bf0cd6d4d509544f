// Finds the permissions that each new file of a copy may have.
#include "txn/log/copy/restricted_files.h"

#include <algorithm>
#include <utility>

#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr Permissions kAllPermissions = 0777;

/// All permissions of the classes that can enter each of the directories.
Permissions permissions_inside(const std::vector<std::string>& directories) {
  Permissions common = kAllPermissions;
  for (const std::string& directory : directories)
    common &= permissions_of(directory).value_or(kAllPermissions);
  return (common & 0111U) * 7U;
}

}  // namespace

std::string data_dir_above(const std::string& partition) {
  const std::size_t slash = partition.rfind('/');
  return slash == std::string::npos ? "." : partition.substr(0, std::max<std::size_t>(slash, 1));
}

RestrictedFiles::RestrictedFiles(FileSystem& files, std::string copy)
    : ForwardingFileSystem(files), copy_(std::move(copy)) {
  while (copy_.ends_with('/') || copy_.ends_with("/."))
    copy_.pop_back();
}

void RestrictedFiles::set_data_dirs(std::vector<std::string> sources) {
  sources_ = std::move(sources);
  of_directories_ = permissions_inside(sources_);
}

void RestrictedFiles::set_partition(const std::string& source) {
  sources_ = {source};
  of_directories_ = permissions_inside({source, data_dir_above(source)});
}

bool RestrictedFiles::is_in_copy(const std::string& path) const {
  return path.starts_with(copy_) && (path.size() == copy_.size() || path[copy_.size()] == '/');
}

Permissions RestrictedFiles::common_to_files() {
  if (common_) return *common_;
  Permissions common = kAllPermissions;
  for (const std::string& source : sources_) {
    const Result<std::vector<DirEntry>> entries = base().list(source);
    if (!entries.ok()) return 0;
    for (const DirEntry& entry : *entries) {
      if (entry.type == FileType::kRegular)
        common &= permissions_of(source + '/' + entry.name).value_or(kAllPermissions);
    }
  }
  return common_.emplace(common);
}

Permissions RestrictedFiles::allowed_for(const std::string& path) {
  std::string name = path.substr(copy_.size());
  if (const std::size_t at = name.find(kTempPrefix); at != std::string::npos)
    name.erase(at, kTempPrefix.size());
  std::optional<Permissions> of_models;
  for (const std::string& source : sources_) {
    if (const std::optional<Permissions> found = permissions_of(source + name))
      of_models = of_models.value_or(kAllPermissions) & *found;
  }
  return (of_models ? *of_models : common_to_files()) & of_directories_;
}

Result<std::shared_ptr<File>> RestrictedFiles::open(const std::string& path, OpenMode mode) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, base().open(path, mode));
  const bool creates = mode == OpenMode::kCreate || mode == OpenMode::kCreateExclusive;
  if (creates && file->native_handle() >= 0 && is_in_copy(path))
    ONCELOG_TRY(restrict_file(*file, allowed_for(path)));
  return file;
}

Status RestrictedFiles::make_directory(const std::string& path) {
  ONCELOG_TRY(base().make_directory(path));
  if (!is_in_copy(path) || !is_system_path(base(), path)) return {};
  return restrict_directory(path, allowed_for(path));
}

}  // namespace oncelog
