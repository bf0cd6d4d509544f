// Presents patched and new segments in `open`, `stat` and `list`, and hides the journals.
#include "recovery/inspect/patched_file_system.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <string_view>
#include <utility>

#include "recovery/inspect/segment_watch.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

bool is_live_segment_name(std::string_view name) {
  const std::optional<PartitionFileName> parsed = parse_file_name(name);
  return parsed && parsed->kind == FileKind::kLog && parsed->stage == FileStage::kLive;
}

Error replayed_journal_error(const std::string& path) {
  Error error = make_error(ErrorCode::kNotFound, "the journal is replayed in this view").at(path);
  error.sys_errno = ENOENT;
  return error;
}

}  // namespace

PatchedFileSystem::PatchedFileSystem(FileSystem& base, std::string data_dir, bool in_use,
                                     std::shared_ptr<File> scratch)
    : base_(base), data_dir_(std::move(data_dir)), in_use_(in_use) {
  if (scratch)
    scratch_ = std::make_shared<OverlayStorage>(0, [file = std::move(scratch)] { return file; });
}

Result<JournalReplay> PatchedFileSystem::replay(std::vector<std::byte> journal) {
  journal_ = std::make_shared<FilePatch>(std::move(journal));
  std::vector<std::string> notes;
  std::vector<Error> read_errors;
  const auto checkpointed_of = [&](const TopicPartition& name) {
    return read_checkpointed_state(base_, data_dir_, name, notes, &read_errors);
  };
  JournalReplayOptions options;
  options.journal = 0;
  Result<JournalReplay> replayed = replay_journal(*this, data_dir_, checkpointed_of, options);
  journal_ = nullptr;
  std::erase_if(patches_, [](const auto& patch) { return patch.second->changes_nothing(); });
  if (!read_errors.empty()) return read_errors.front();
  if (replayed.ok() || replayed.error().code != ErrorCode::kPolicyViolation) return replayed;
  // Besides segments, the replay creates a file only to save batches that it cannot place.
  const std::string& path = replayed.error().path;
  return make_error(ErrorCode::kDamaged,
                    "oncelog.journal has batches that do not continue this log")
      .at(path.substr(0, path.rfind('/')));
}

void PatchedFileSystem::discard(const std::string& directory) {
  const std::string prefix = directory + '/';
  std::erase_if(patches_, [&](const auto& patch) { return patch.first.starts_with(prefix); });
}

bool PatchedFileSystem::has_patches(const std::string& directory) const {
  const std::string prefix = directory + '/';
  const auto first = patches_.lower_bound(prefix);
  return first != patches_.end() && first->first.starts_with(prefix);
}

Status PatchedFileSystem::confirm() {
  for (const auto& [path, patch] : patches_)
    ONCELOG_TRY(open(path, OpenMode::kRead));
  return {};
}

bool PatchedFileSystem::is_hidden(const std::string& path) const {
  if (!path.starts_with(data_dir_ + '/')) return false;
  const std::string_view name = std::string_view(path).substr(data_dir_.size() + 1);
  const auto is_numbered = [name](std::string_view stem) {
    return name == stem || name.starts_with(std::string(stem) + ".shard.");
  };
  return (is_numbered(kJournalFile) || is_numbered(kJournalGuard)) &&
         !parse_directory_name(name.substr(0, name.find('/')));
}

/// Null if the file is missing and may be.
Result<std::shared_ptr<File>> PatchedFileSystem::open_base(const std::string& path,
                                                           bool may_be_missing) {
  Result<std::shared_ptr<File>> file = base_.open(path, OpenMode::kRead);
  if (file.ok() || !may_be_missing || file.error().code != ErrorCode::kNotFound) return file;
  return std::shared_ptr<File>();
}

Result<std::shared_ptr<File>> PatchedFileSystem::open(const std::string& path, OpenMode mode) {
  if (may_write(mode)) return open_for_replay(path, mode);
  if (is_hidden(path)) {
    if (journal_ == nullptr) return replayed_journal_error(path);
    return make_patched_file(path, nullptr, journal_, false);
  }
  const auto found = patches_.find(path);
  if (found == patches_.end()) return base_.open(path, mode);
  const std::shared_ptr<FilePatch>& patch = found->second;
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> base, open_base(path, patch->creates_file()));
  if (base != nullptr && journal_ == nullptr) {
    ONCELOG_TRY_ASSIGN(const bool fits, patch->still_fits(*base));
    if (!fits) return segment_changed(path);
  }
  return make_patched_file(path, std::move(base), patch, false);
}

Result<std::shared_ptr<File>> PatchedFileSystem::open_for_replay(const std::string& path,
                                                                 OpenMode mode) {
  const std::size_t slash = path.rfind('/');
  if (journal_ == nullptr || !is_live_segment_name(std::string_view(path).substr(slash + 1)))
    return read_only_view(path);
  auto found = patches_.find(path);
  const bool may_be_missing =
      mode != OpenMode::kReadWrite || (found != patches_.end() && found->second->creates_file());
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> base, open_base(path, may_be_missing));
  if (found == patches_.end()) {
    // A new segment takes its device and modification time from its directory.
    ONCELOG_TRY_ASSIGN(FileStat before, base ? base->stat() : base_.stat(path.substr(0, slash)));
    before.type = FileType::kRegular;
    if (base == nullptr) before.size = 0;
    found = patches_.emplace(path, std::make_shared<FilePatch>(before, base == nullptr, scratch_))
                .first;
  }
  return make_patched_file(path, std::move(base), found->second, true);
}

Result<std::vector<DirEntry>> PatchedFileSystem::list(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(std::vector<DirEntry> entries, base_.list(directory));
  const std::string prefix = directory + '/';
  if (directory == data_dir_) {
    std::erase_if(entries, [&](const DirEntry& entry) { return is_hidden(prefix + entry.name); });
    return entries;
  }
  // A running store's retention may since have deleted a segment that the replay created.
  const auto oldest = std::ranges::find_if(entries, is_live_segment_name, &DirEntry::name);
  const std::string first_name = in_use_ && oldest != entries.end() ? oldest->name : "";
  for (auto patch = patches_.lower_bound(prefix + first_name);
       patch != patches_.end() && patch->first.starts_with(prefix); ++patch) {
    std::string name = patch->first.substr(prefix.size());
    if (!patch->second->creates_file() || !is_live_segment_name(name)) continue;
    const auto place = std::ranges::lower_bound(entries, name, {}, &DirEntry::name);
    if (place == entries.end() || place->name != name)
      entries.insert(place, {std::move(name), FileType::kRegular});
  }
  return entries;
}

Result<FileStat> PatchedFileSystem::stat(const std::string& path) {
  if (is_hidden(path)) return replayed_journal_error(path);
  Result<FileStat> base = base_.stat(path);
  const auto found = patches_.find(path);
  if (found == patches_.end()) return base;
  const FilePatch& patch = *found->second;
  if (base.ok()) return patch.stat(&*base);
  if (base.error().code != ErrorCode::kNotFound || !patch.creates_file()) return base;
  return patch.stat(nullptr);
}

}  // namespace oncelog
