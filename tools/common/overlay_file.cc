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

Error spill_error(int number) {
  Error error = make_error(
      ErrorCode::kIo,
      "cannot use a temporary file for the preview; set TMPDIR to a directory with free space");
  error.sys_errno = number;
  return error;
}

class OverlayFile final : public File {
 public:
  OverlayFile(std::string name, std::shared_ptr<OverlayNode> node, std::shared_ptr<File> base)
      : path_(std::move(name)), node_(std::move(node)), base_(std::move(base)) {}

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
    ONCELOG_TRY(node_->written.apply(position, from_base, part(position, end)));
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
    const Status kept = node_->written.write(position, {bytes.begin(), bytes.end()});
    return kept.ok() ? kept : spill_error(kept.error().sys_errno);
  }

  Status truncate(std::int64_t size) override {
    node_->written.truncate(size);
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
  const std::string path_;
  const std::shared_ptr<OverlayNode> node_;
  const std::shared_ptr<File> base_;
};

}  // namespace

Result<std::shared_ptr<File>> open_spill_file(FileSystem& files) {
  std::error_code error;
  std::string name = std::filesystem::temp_directory_path(error) / "oncelog-preview-XXXXXX";
  if (error) return spill_error(error.value());
  const int descriptor = ::mkstemp(name.data());
  if (descriptor < 0) return spill_error(errno);
  Result<std::shared_ptr<File>> file = files.open(name, OpenMode::kReadWrite);
  ::close(descriptor);
  ::unlink(name.c_str());
  return file;
}

std::shared_ptr<File> make_overlay_file(std::string path, std::shared_ptr<OverlayNode> node,
                                        std::shared_ptr<File> base) {
  return std::make_shared<OverlayFile>(std::move(path), std::move(node), std::move(base));
}

}  // namespace oncelog::tools
