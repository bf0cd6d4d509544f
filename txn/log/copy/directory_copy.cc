// Marks a copy as unfinished, and copies the files that belong to no log.
#include "txn/log/copy/directory_copy.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "oncelog/bucket_ownership.h"
#include "oncelog/state_file.h"

#include "index/text_files.h"
#include "storage/base/assert.h"
#include "storage/internal/own_files.h"
#include "storage/internal/private_files.h"
#include "storage/segment/derived_file.h"
#include "txn/datadir/unfinished_copy.h"
#include "txn/log/copy/log_copier.h"

namespace oncelog {
namespace {

Status copy_whole_file(FileSystem& files, const std::string& from, const std::string& to) {
  ONCELOG_TRY_ASSIGN(const auto file, files.open(from, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const bool is_whole, copy_file_contents(*file, files, to));
  return is_whole ? Status{} : source_changed(from);
}

/// The file has keys, so its copy is private whatever the source's mode is.
Status copy_security_file(FileSystem& files, const std::string& from, const std::string& to) {
  constexpr StateFile kFile{.name = kSecurityFileName};
  ONCELOG_TRY_ASSIGN(const auto bytes,
                     read_whole_file(files, kFile.path_in(from), kFile.bytes_max));
  ONCELOG_TRY(create_private_file(files, kFile.temporary_path_in(to)));
  return kFile.save_encoded(files, to, {reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

Status copy_flat_directory(FileSystem& files, const std::string& from, const std::string& to) {
  ONCELOG_TRY_ASSIGN(const auto entries, files.list(from));
  ONCELOG_TRY(files.make_directory(to));
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular || entry.name.ends_with(".deleted")) continue;
    ONCELOG_TRY(copy_whole_file(files, from + '/' + entry.name, to + '/' + entry.name));
  }
  return files.sync_directory(to);
}

static_assert(kBarredFile == kBarredFileName);

/// Each partition's copy sets its own checkpoint entries.
bool is_copied_with_data_dir(std::string_view name) {
  const OwnFile* const own = find_own_file(name);
  if (own == nullptr) return name == kMetaPropertiesFile || name == "bootstrap.checkpoint";
  return own->owner != OwnFile::Owner::kLog && own->backup == OwnFile::Backup::kCopies;
}

Status copy_directory_metadata(FileSystem& files, const std::string& from, const std::string& to) {
  ONCELOG_TRY_ASSIGN(const auto entries, files.list(from));
  for (const DirEntry& entry : entries) {
    const std::string& name = entry.name;
    if (name == "__cluster_metadata-0") {
      ONCELOG_TRY(copy_flat_directory(files, from + '/' + name, to + '/' + name));
    } else if (shows_interruption({&entry, 1})) {
      const std::string guard = to + '/' + std::string(kTransactionGuard);
      if (!files.stat(guard).ok()) ONCELOG_TRY(files.make_directory(guard));
    } else if (is_copied_with_data_dir(name)) {
      ONCELOG_TRY(name == kSecurityFileName
                      ? copy_security_file(files, from, to)
                      : copy_whole_file(files, from + '/' + name, to + '/' + name));
    }
  }
  return files.sync_directory(to);
}

}  // namespace

Status require_empty_destination(FileSystem& files, const std::string& path) {
  const auto entries = files.list(path);
  if (!entries.ok())
    return entries.error().code == ErrorCode::kNotFound ? Status{} : entries.status();
  for (const DirEntry& entry : *entries) {
    if (entry.name == "lost+found" || entry.name == kLockFile) continue;
    return make_error(ErrorCode::kAlreadyExists,
                      "a data directory can only be copied into an empty directory")
        .at(path + '/' + entry.name);
  }
  return {};
}

DataDirCopy::DataDirCopy(FileSystem& files, std::vector<std::string> from, std::string to)
    : from_(std::move(from)), to_(std::move(to)), files_(files, to_) {
  files_.set_data_dirs(from_);
}

Status DataDirCopy::begin() {
  ONCELOG_TRY(require_empty_destination(files_, to_));
  std::vector<std::string> notes;
  ONCELOG_TRY_ASSIGN(data_dir_, DataDir::open(files_, {to_}, notes));
  ONCELOG_TRY(files_.open(unfinished_copy_path(to_), OpenMode::kCreateExclusive).status());
  ONCELOG_TRY(files_.sync_directory(to_));
  return data_dir_->format().store();
}

void DataDirCopy::share_syncs(std::size_t logs) {
  if (SharedSync::is_worthwhile(logs)) batch_ = shared_sync_.begin(to_, data_dir_->device());
}

Status DataDirCopy::add_log(std::string staging, std::string path, std::int64_t bytes) {
  if (!batch_) return files_.rename(staging, path);
  waiting_.push_back({std::move(staging), std::move(path)});
  waiting_bytes_ += bytes;
  return {};
}

Status DataDirCopy::place_logs() {
  if (!batch_ || waiting_.empty()) return {};
  ONCELOG_TRY(shared_sync_.sync(*batch_));
  for (const WaitingLog& log : waiting_)
    ONCELOG_TRY(files_.rename(log.staging, log.path));
  waiting_.clear();
  waiting_bytes_ = 0;
  return {};
}

Status DataDirCopy::finish(const std::vector<MissingPartition>& missing) {
  ONCELOG_ASSERT(waiting_.empty());
  // With these entries, the same partitions count as lost in the copy, and do not open empty.
  for (const MissingPartition& partition : missing)
    data_dir_->set_recovery_point(partition.name, 1);
  ONCELOG_TRY(data_dir_->write());
  // This also makes the names of the partitions durable.
  for (std::size_t i = from_.size(); i-- > 0;)
    ONCELOG_TRY(copy_directory_metadata(files_, from_[i], to_));
  ONCELOG_TRY(files_.unlink(unfinished_copy_path(to_)));
  ONCELOG_TRY(files_.sync_directory(to_));
  return data_dir_->unlock();
}

}  // namespace oncelog
