// Copy-on-write reads and writes.
#include "tools/common/overlay_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <utility>

namespace oncelog::tools {
namespace {

Error spill_error() {
  const int number = errno;
  Error error = make_error(
      ErrorCode::kIo,
      "cannot use a temporary file for the preview; set TMPDIR to a directory with free space");
  error.sys_errno = number;
  return error;
}

class OverlayFile final : public File {
 public:
  OverlayFile(std::string name, std::shared_ptr<OverlayNode> node, std::shared_ptr<File> base,
              std::shared_ptr<OverlayStorage> storage)
      : path_(std::move(name)),
        node_(std::move(node)),
        base_(std::move(base)),
        storage_(std::move(storage)) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    const std::int64_t end = std::min(position + std::ssize(into), node_->stat.size);
    if (end <= position) return std::size_t{0};
    if (node_->is_write_only) {
      return make_error(ErrorCode::kUnsupported, "the preview did not keep this file").at(path_);
    }
    const auto part = [&](std::int64_t from, std::int64_t to) {
      return into.subspan(static_cast<std::size_t>(from - position),
                          static_cast<std::size_t>(to - from));
    };
    std::size_t from_base = 0;
    if (position < node_->base_bytes) {
      ONCELOG_TRY_ASSIGN(
          from_base, base_->read_at(position, part(position, std::min(end, node_->base_bytes))));
    }
    std::ranges::fill(part(position, end).subspan(from_base), std::byte{0});
    auto extent = node_->extents.upper_bound(position);
    if (extent != node_->extents.begin()) --extent;
    for (; extent != node_->extents.end() && extent->first < end; ++extent) {
      const std::int64_t from = std::max(position, extent->first);
      const std::int64_t to = std::min(end, extent->second.end);
      if (from >= to) continue;
      ONCELOG_TRY(storage_->read(extent->second.address + from - extent->first, part(from, to)));
    }
    return static_cast<std::size_t>(end - position);
  }

  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override {
    if (bytes.empty()) return {};
    const std::int64_t end = position + std::ssize(bytes);
    // Journal replay rewrites mostly what is already there, which needs no storage.
    if (end <= node_->base_bytes) {
      std::vector<std::byte> old(bytes.size());
      ONCELOG_TRY(read_at(position, old).status());
      if (std::memcmp(old.data(), bytes.data(), old.size()) == 0) return {};
    }
    node_->stat.size = std::max(node_->stat.size, end);
    if (node_->is_write_only) return {};
    ONCELOG_TRY_ASSIGN(const std::int64_t address, storage_->append(bytes));
    erase_extents(position, end);
    node_->extents[position] = {end, address};
    return {};
  }

  Status truncate(std::int64_t size) override {
    erase_extents(size, INT64_MAX);
    node_->stat.size = size;
    node_->base_bytes = std::min(node_->base_bytes, size);
    return {};
  }

  Status lock() override {
    ONCELOG_TRY_ASSIGN(const bool is_held, is_locked());
    if (!is_held) return {};
    return make_error(ErrorCode::kLocked, "locked by another process").at(path_);
  }
  Result<bool> is_locked() override { return base_ ? base_->is_locked() : Result<bool>(false); }
  Status set_modified_ms(std::int64_t modified_ms) override {
    node_->stat.modified_ms = modified_ms;
    return {};
  }
  /// Recovery would rewrite cached ranges with the same bytes.
  Result<bool> is_cached(std::int64_t /*position*/, std::int64_t /*bytes*/) override {
    return false;
  }
  Status allocate(std::int64_t /*position*/, std::int64_t /*bytes*/) override { return {}; }
  Status start_writeback(std::int64_t /*position*/, std::int64_t /*bytes*/) override { return {}; }
  Status sync() override { return {}; }
  Status close() override { return {}; }
  Result<FileStat> stat() override { return node_->stat; }
  int native_handle() const noexcept override { return -1; }
  const std::string& path() const noexcept override { return path_; }

 private:
  void split_extent(std::int64_t at) {
    const auto next = node_->extents.lower_bound(at);
    if (next == node_->extents.begin()) return;
    auto& [begin, extent] = *std::prev(next);
    if (extent.end <= at) return;
    node_->extents[at] = {extent.end, extent.address + at - begin};
    extent.end = at;
  }
  void erase_extents(std::int64_t begin, std::int64_t end) {
    split_extent(begin);
    split_extent(end);
    node_->extents.erase(node_->extents.lower_bound(begin), node_->extents.lower_bound(end));
  }

  const std::string path_;
  const std::shared_ptr<OverlayNode> node_;
  const std::shared_ptr<File> base_;
  const std::shared_ptr<OverlayStorage> storage_;
};

}  // namespace

OverlayStorage::~OverlayStorage() {
  if (spill_fd_ >= 0) ::close(spill_fd_);
}

Result<std::int64_t> OverlayStorage::append(std::span<const std::byte> bytes) {
  const std::int64_t address = size_;
  if (spill_fd_ < 0 && memory_.size() + bytes.size() <= memory_bytes_max_) {
    memory_.reserve(memory_bytes_max_);  // growing would briefly hold two copies
    memory_.insert(memory_.end(), bytes.begin(), bytes.end());
    size_ += std::ssize(bytes);
    return address;
  }
  if (spill_fd_ < 0) {
    std::error_code error;
    std::string name = std::filesystem::temp_directory_path(error) / "oncelog-preview-XXXXXX";
    if (!error) spill_fd_ = ::mkstemp(name.data());
    if (spill_fd_ < 0) return spill_error();
    ::unlink(name.c_str());
  }
  while (!bytes.empty()) {
    const ssize_t written = ::pwrite(spill_fd_, bytes.data(), bytes.size(), size_);
    if (written <= 0) return spill_error();
    size_ += written;
    bytes = bytes.subspan(static_cast<std::size_t>(written));
  }
  return address;
}

Status OverlayStorage::read(std::int64_t address, std::span<std::byte> into) const {
  if (address < std::ssize(memory_)) {
    std::copy_n(memory_.begin() + address, into.size(), into.begin());
  } else if (::pread(spill_fd_, into.data(), into.size(), address) != std::ssize(into)) {
    return spill_error();
  }
  return {};
}

std::shared_ptr<File> make_overlay_file(std::string path, std::shared_ptr<OverlayNode> node,
                                        std::shared_ptr<File> base,
                                        std::shared_ptr<OverlayStorage> storage) {
  return std::make_shared<OverlayFile>(std::move(path), std::move(node), std::move(base),
                                       std::move(storage));
}

}  // namespace oncelog::tools
