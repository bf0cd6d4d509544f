// A read-only range of a file.
#include "recovery/plan/file_slice.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

class FileSlice final : public File {
 public:
  FileSlice(FileSystem& files, std::string file_path, std::int64_t begin, std::int64_t end)
      : files_(files), path_(std::move(file_path)), begin_(begin), size_(end - begin) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    if (position >= size_) return std::size_t{0};
    ONCELOG_TRY_ASSIGN(const auto file, files_.open(path_, OpenMode::kRead));
    const auto left = static_cast<std::size_t>(size_ - position);
    return file->read_at(begin_ + position, into.first(std::min(into.size(), left)));
  }
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override {
    ONCELOG_TRY_ASSIGN(const auto file, files_.open(path_, OpenMode::kRead));
    return file->is_cached(begin_ + position, bytes);
  }
  Result<FileStat> stat() override { return FileStat{.size = size_}; }
  Status close() override { return {}; }
  int native_handle() const noexcept override { return -1; }
  const std::string& path() const noexcept override { return path_; }

  Status write_at(std::int64_t, std::span<const std::byte>) override { return refused(); }
  Status truncate(std::int64_t) override { return refused(); }
  Status allocate(std::int64_t, std::int64_t) override { return refused(); }
  Status start_writeback(std::int64_t, std::int64_t) override { return refused(); }
  Status sync() override { return refused(); }
  Status set_modified_ms(std::int64_t) override { return refused(); }
  Status lock() override { return refused(); }
  Result<bool> is_locked() override { return refused(); }

 private:
  Error refused() const {
    return make_error(ErrorCode::kInvalidArgument, "a file slice is read-only").at(path_);
  }

  FileSystem& files_;
  std::string path_;
  std::int64_t begin_;
  std::int64_t size_;
};

}  // namespace

std::shared_ptr<File> make_file_slice(FileSystem& files, std::string path, std::int64_t begin,
                                      std::int64_t end) {
  ONCELOG_ASSERT(begin >= 0 && begin <= end);
  return std::make_shared<FileSlice>(files, std::move(path), begin, end);
}

}  // namespace oncelog
