// Stores the ranges that a replay writes, and merges them into reads.
#include "recovery/inspect/patched_file.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

class PatchedFile final : public File {
 public:
  PatchedFile(std::string path, std::shared_ptr<File> base, std::shared_ptr<FilePatch> patch,
              bool is_writable)
      : path_(std::move(path)),
        base_(std::move(base)),
        patch_(std::move(patch)),
        is_writable_(is_writable) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    return patch_->read(base_.get(), position, into);
  }
  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override {
    return is_writable_ ? patch_->write(base_.get(), position, bytes) : read_only_view(path_);
  }
  Result<FileStat> stat() override {
    if (base_ == nullptr) return patch_->stat(nullptr);
    ONCELOG_TRY_ASSIGN(const FileStat base, base_->stat());
    return patch_->stat(&base);
  }

  Status truncate(std::int64_t /*size*/) override { return read_only_view(path_); }
  Status allocate(std::int64_t /*position*/, std::int64_t /*bytes*/) override {
    return read_only_view(path_);
  }
  Status start_writeback(std::int64_t /*position*/, std::int64_t /*bytes*/) override { return {}; }
  Status sync() override { return {}; }
  Status set_modified_ms(std::int64_t /*modified_ms*/) override { return read_only_view(path_); }
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override {
    return base_ != nullptr ? base_->is_cached(position, bytes) : Result<bool>(false);
  }
  Status lock() override { return read_only_view(path_); }
  Result<bool> is_locked() override { return false; }
  Status close() override { return base_ != nullptr ? base_->close() : Status{}; }
  int native_handle() const noexcept override { return -1; }
  const std::string& path() const noexcept override { return path_; }

 private:
  const std::string path_;
  const std::shared_ptr<File> base_;
  const std::shared_ptr<FilePatch> patch_;
  const bool is_writable_;
};

}  // namespace

Error read_only_view(const std::string& path) {
  return make_error(ErrorCode::kPolicyViolation, "the journal view is read-only").at(path);
}

std::shared_ptr<File> make_patched_file(std::string path, std::shared_ptr<File> base,
                                        std::shared_ptr<FilePatch> patch, bool is_writable) {
  return std::make_shared<PatchedFile>(std::move(path), std::move(base), std::move(patch),
                                       is_writable);
}

FilePatch::FilePatch(const FileStat& before, bool creates_file,
                     std::shared_ptr<OverlayStorage> scratch)
    : before_(before),
      creates_file_(creates_file),
      overlay_(scratch ? std::move(scratch) : std::make_shared<OverlayStorage>()),
      fitting_(before) {}

FilePatch::FilePatch(std::vector<std::byte> contents) : FilePatch({}, true, nullptr) {
  const Status in_memory = overlay_.write(0, std::move(contents));
  ONCELOG_ASSERT(in_memory.ok());
}

Status FilePatch::write(File* base, std::int64_t position, std::span<const std::byte> bytes) {
  const bool is_first = overlay_.extents().empty();
  if (is_first || position != overlay_.end()) {
    constexpr std::int64_t kAnchorBytes = 256;
    const std::int64_t before = std::min(position, kAnchorBytes);
    std::vector<std::byte> stored(static_cast<std::size_t>(before) + bytes.size());
    ONCELOG_TRY_ASSIGN(const std::size_t got, read(base, position - before, stored));
    if (got == stored.size() && std::ranges::equal(std::span(stored).last(bytes.size()), bytes))
      return {};
    if (is_first) {
      anchor_.assign(stored.begin(), stored.begin() + before);
      anchor_begin_ = position - before;
    }
  }
  return overlay_.write(position, {bytes.begin(), bytes.end()});
}

Result<std::size_t> FilePatch::read(File* base, std::int64_t position,
                                    std::span<std::byte> into) const {
  std::size_t from_base = 0;
  if (base != nullptr) {
    ONCELOG_TRY_ASSIGN(from_base, base->read_at(position, into));
  }
  const auto patched = std::clamp<std::int64_t>(overlay_.end() - position, 0, std::ssize(into));
  const std::size_t size = std::max(from_base, static_cast<std::size_t>(patched));
  ONCELOG_TRY(overlay_.apply(position, from_base, into.first(size)));
  return size;
}

FileStat FilePatch::stat(const FileStat* base) const {
  FileStat out = before_;
  out.size = base != nullptr ? base->size : 0;
  out.link_count = 1;  // the patch reaches no other link
  out.size = std::max(out.size, overlay_.end());
  return out;
}

Result<bool> FilePatch::still_fits(File& base) const {
  ONCELOG_TRY_ASSIGN(const FileStat now, base.stat());
  const MutexLock lock(mutex_);
  const bool is_unchanged = now.size == fitting_.size && now.modified_ms == fitting_.modified_ms;
  if (is_unchanged || overlay_.extents().empty()) return true;
  ONCELOG_TRY_ASSIGN(const bool fits, matches_stored_bytes(base, now.size));
  if (fits) fitting_ = now;
  return fits;
}

Result<bool> FilePatch::matches_stored_bytes(File& base, std::int64_t size) const {
  std::vector<std::byte> stored(anchor_.size());
  ONCELOG_TRY_ASSIGN(std::size_t got, base.read_at(anchor_begin_, stored));
  if (got < stored.size() || stored != anchor_) return false;
  // The writer may have written any part of the patch by now, over zeros or past the end.
  constexpr std::int64_t kPieceBytes = 256 << 10;
  std::vector<std::byte> patched;
  for (const auto& [begin, extent] : overlay_.extents()) {
    for (std::int64_t at = begin; at < std::min(extent.end, size); at += kPieceBytes) {
      stored.resize(static_cast<std::size_t>(std::min(kPieceBytes, extent.end - at)));
      ONCELOG_TRY_ASSIGN(got, base.read_at(at, stored));
      patched.resize(got);
      ONCELOG_TRY(read(nullptr, at, patched));
      const auto fits = [](std::byte wanted, std::byte found) {
        return found == wanted || found == std::byte{0};
      };
      if (!std::equal(patched.begin(), patched.end(), stored.begin(), fits)) return false;
    }
  }
  return true;
}

}  // namespace oncelog
