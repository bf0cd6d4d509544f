// Runs the ordinary journal replay on a file system that redirects its writes to a scratch file.
#include "oncelog/journal_view.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "recovery/journal/journal_replay.h"

namespace oncelog {
namespace {

Error read_only_view(const std::string& path) {
  return make_error(ErrorCode::kPolicyViolation, "the journal view is read-only").at(path);
}

struct Patches {
  struct Extent {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::int64_t scratch_begin = 0;
  };
  std::shared_ptr<File> scratch;
  std::int64_t scratch_end = 0;
  std::map<std::string, std::vector<Extent>> by_path;  // in write order: later extents win
  bool sealed = false;

  std::span<const Extent> of(const std::string& path) const {
    const auto found = by_path.find(path);
    if (found == by_path.end()) return {};
    return found->second;
  }

  Result<FileStat> extend(const std::string& path, Result<FileStat> stat) const {
    if (!stat.ok()) return stat;
    if (!sealed) stat->link_count = 1;  // the replay's writes reach no other link
    for (const Extent& extent : of(path))
      stat->size = std::max(stat->size, extent.end);
    return stat;
  }
};

class PatchedFile final : public File {
 public:
  PatchedFile(std::shared_ptr<File> base, std::shared_ptr<Patches> patches)
      : base_(std::move(base)), patches_(std::move(patches)) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    ONCELOG_TRY_ASSIGN(std::size_t size, base_->read_at(position, into));
    std::ranges::fill(into.subspan(size), std::byte{0});
    for (const Patches::Extent& extent : patches_->of(path())) {
      const std::int64_t begin = std::max(extent.begin, position);
      const std::int64_t end = std::min(extent.end, position + std::ssize(into));
      if (end > position) size = std::max(size, static_cast<std::size_t>(end - position));
      if (begin >= end) continue;
      const auto part = into.subspan(static_cast<std::size_t>(begin - position),
                                     static_cast<std::size_t>(end - begin));
      ONCELOG_TRY(patches_->scratch->read_at(extent.scratch_begin + begin - extent.begin, part));
    }
    return size;
  }

  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override {
    if (patches_->sealed) return read_only_view(path());
    const std::int64_t stored_at = patches_->scratch_end;
    ONCELOG_TRY(patches_->scratch->write_at(stored_at, bytes));
    patches_->scratch_end += std::ssize(bytes);
    std::vector<Patches::Extent>& extents = patches_->by_path[path()];
    const bool continues =
        !extents.empty() && extents.back().end == position &&
        extents.back().scratch_begin + position - extents.back().begin == stored_at;
    if (!continues) extents.push_back({position, position, stored_at});
    extents.back().end += std::ssize(bytes);
    return {};
  }

  Status truncate(std::int64_t /*size*/) override { return read_only_view(path()); }
  Status allocate(std::int64_t /*position*/, std::int64_t /*bytes*/) override {
    return read_only_view(path());
  }
  Status start_writeback(std::int64_t /*position*/, std::int64_t /*bytes*/) override { return {}; }
  Status sync() override { return {}; }
  Result<FileStat> stat() override { return patches_->extend(path(), base_->stat()); }
  Status set_modified_ms(std::int64_t /*modified_ms*/) override { return read_only_view(path()); }
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override {
    return base_->is_cached(position, bytes);
  }
  Status lock() override { return read_only_view(path()); }
  Result<bool> is_locked() override { return base_->is_locked(); }
  Status close() override { return base_->close(); }
  int native_handle() const noexcept override {
    return patches_->of(path()).empty() ? base_->native_handle() : -1;
  }
  const std::string& path() const noexcept override { return base_->path(); }

 private:
  std::shared_ptr<File> base_;
  std::shared_ptr<Patches> patches_;
};

class PatchedFileSystem final : public FileSystem {
 public:
  PatchedFileSystem(FileSystem& base, std::shared_ptr<Patches> patches)
      : base_(base), patches_(std::move(patches)) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (may_write(mode) && (patches_->sealed || mode != OpenMode::kReadWrite))
      return read_only_view(path);
    ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, base_.open(path, OpenMode::kRead));
    return std::shared_ptr<File>(std::make_shared<PatchedFile>(std::move(file), patches_));
  }
  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    return base_.list(directory);
  }
  Result<FileStat> stat(const std::string& path) override {
    return patches_->extend(path, base_.stat(path));
  }
  Result<std::int64_t> free_bytes(const std::string& path) override {
    return base_.free_bytes(path);
  }
  Status rename(const std::string& from, const std::string& /*to*/) override {
    return read_only_view(from);
  }
  Status unlink(const std::string& path) override { return read_only_view(path); }
  Status link(const std::string& /*existing*/, const std::string& name) override {
    return read_only_view(name);
  }
  Status make_directory(const std::string& path) override { return read_only_view(path); }
  Status remove_directory(const std::string& path) override { return read_only_view(path); }
  Status sync_directory(const std::string& /*path*/) override { return {}; }
  Status sync_file_system(const std::string& /*path*/) override { return {}; }
  std::size_t descriptor_limit() override { return base_.descriptor_limit(); }
  // Symbolic links stay unresolved, because patches are found by the path that the replay used.
  Result<std::string> absolute_path(const std::string& path) override {
    return base_.absolute_path(path);
  }

 private:
  FileSystem& base_;
  std::shared_ptr<Patches> patches_;
};

}  // namespace

Result<JournalView> view_with_journal(FileSystem& files, const std::string& data_dir,
                                      std::shared_ptr<File> scratch) {
  if (!scratch) return make_error(ErrorCode::kInvalidArgument, "the scratch file is null");
  const auto patches = std::make_shared<Patches>();
  patches->scratch = std::move(scratch);
  JournalView view{std::make_shared<PatchedFileSystem>(files, patches), {}};
  std::vector<std::string> notes;
  std::vector<Error> read_errors;
  const auto replay = replay_journal(*view.files, data_dir, [&](const TopicPartition& name) {
    return read_checkpointed_state(files, data_dir, name, notes, &read_errors);
  });
  if (!read_errors.empty()) return read_errors.front();
  // The replay creates a file only to save batches that it cannot place.
  if (!replay.ok() && replay.error().code == ErrorCode::kPolicyViolation) {
    const std::string& path = replay.error().path;
    return make_error(ErrorCode::kDamaged,
                      "oncelog.journal has batches that do not continue this log")
        .at(path.substr(0, path.rfind('/')));
  }
  ONCELOG_TRY(replay.status());
  if (!replay->notes.empty())
    return make_error(ErrorCode::kDamaged, replay->notes.front()).at(data_dir);
  for (const ReplayedLog& log : replay->logs)
    view.durable_ends[log.name] = log.durable_end;
  patches->sealed = true;
  return view;
}

}  // namespace oncelog
