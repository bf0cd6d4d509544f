// Stores the ranges that a replay writes, and merges them into reads.
#include "recovery/inspect/patched_file.h"

#include <algorithm>
#include <utility>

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
                     std::shared_ptr<PatchScratch> scratch)
    : before_(before), creates_file_(creates_file), scratch_(std::move(scratch)) {}

FilePatch::FilePatch(std::vector<std::byte> contents) : creates_file_(true) {
  const std::int64_t size = std::ssize(contents);
  extents_.push_back({0, size, 0, std::move(contents)});
}

Status FilePatch::write(File* base, std::int64_t position, std::span<const std::byte> bytes) {
  const bool continues =
      !extents_.empty() && extents_.back().end == position &&
      (!scratch_ ||
       extents_.back().scratch_begin + position - extents_.back().begin == scratch_->end);
  if (!continues) {
    constexpr std::int64_t kAnchorBytes = 256;
    const std::int64_t before = std::min(position, kAnchorBytes);
    std::vector<std::byte> stored(static_cast<std::size_t>(before) + bytes.size());
    ONCELOG_TRY_ASSIGN(const std::size_t got, read(base, position - before, stored));
    if (got == stored.size() && std::ranges::equal(std::span(stored).last(bytes.size()), bytes))
      return {};
    if (extents_.empty()) anchor_.assign(stored.begin(), stored.begin() + before);
    extents_.push_back({position, position, scratch_ ? scratch_->end : 0});
  }
  Extent& extent = extents_.back();
  if (scratch_) {
    ONCELOG_TRY(scratch_->file->write_at(scratch_->end, bytes));
    scratch_->end += std::ssize(bytes);
  } else {
    extent.bytes.insert(extent.bytes.end(), bytes.begin(), bytes.end());
  }
  extent.end += std::ssize(bytes);
  return {};
}

Result<std::size_t> FilePatch::read(File* base, std::int64_t position,
                                    std::span<std::byte> into) const {
  std::size_t size = 0;
  if (base != nullptr) {
    ONCELOG_TRY_ASSIGN(size, base->read_at(position, into));
  }
  for (const Extent& extent : extents_) {
    const std::int64_t begin = std::max(extent.begin, position);
    const std::int64_t end = std::min(extent.end, position + std::ssize(into));
    if (end > position + static_cast<std::int64_t>(size)) {
      const std::size_t filled = std::exchange(size, static_cast<std::size_t>(end - position));
      std::ranges::fill(into.subspan(filled, size - filled), std::byte{0});
    }
    if (begin >= end) continue;
    const auto part = into.subspan(static_cast<std::size_t>(begin - position),
                                   static_cast<std::size_t>(end - begin));
    if (scratch_) {
      ONCELOG_TRY(scratch_->file->read_at(extent.scratch_begin + begin - extent.begin, part));
    } else {
      std::copy_n(extent.bytes.begin() + (begin - extent.begin), part.size(), part.begin());
    }
  }
  return size;
}

FileStat FilePatch::stat(const FileStat* base) const {
  FileStat out = before_;
  out.size = base != nullptr ? base->size : 0;
  out.link_count = 1;  // the patch reaches no other link
  for (const Extent& extent : extents_)
    out.size = std::max(out.size, extent.end);
  return out;
}

Result<bool> FilePatch::still_fits(File& base) const {
  ONCELOG_TRY_ASSIGN(const FileStat now, base.stat());
  const bool is_unchanged = now.size == before_.size && now.modified_ms == before_.modified_ms;
  if (is_unchanged || extents_.empty()) return true;
  std::vector<std::byte> stored(anchor_.size());
  ONCELOG_TRY_ASSIGN(std::size_t got,
                     base.read_at(extents_.front().begin - std::ssize(anchor_), stored));
  if (got < stored.size() || stored != anchor_) return false;
  // The writer may have written any part of the patch by now, over zeros or past the end.
  constexpr std::int64_t kPieceBytes = 256 << 10;
  std::vector<std::byte> patched;
  for (const Extent& extent : extents_) {
    for (std::int64_t at = extent.begin; at < std::min(extent.end, now.size); at += kPieceBytes) {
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
