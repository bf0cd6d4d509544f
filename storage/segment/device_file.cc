// Each read is widened to whole blocks, and passes through an aligned buffer.
#include "storage/segment/device_file.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "storage/io/read_only_file.h"

namespace oncelog {
namespace {

class DeviceFile final : public ReadOnlyFile {
 public:
  explicit DeviceFile(std::shared_ptr<File> file) : file_(std::move(file)) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    const std::size_t skipped = static_cast<std::size_t>(position) % kDirectReadAlignment;
    const std::span<std::byte> blocks = aligned_blocks(skipped + into.size());
    ONCELOG_TRY_ASSIGN(const std::size_t got,
                       file_->read_at(position - static_cast<std::int64_t>(skipped), blocks));
    const std::size_t count = std::min(got - std::min(got, skipped), into.size());
    std::ranges::copy(blocks.subspan(skipped, count), into.begin());
    return count;
  }
  Result<FileStat> stat() override { return file_->stat(); }
  const std::string& path() const noexcept override { return file_->path(); }

 private:
  std::span<std::byte> aligned_blocks(std::size_t bytes_min) {
    const std::size_t bytes =
        (bytes_min + kDirectReadAlignment - 1) / kDirectReadAlignment * kDirectReadAlignment;
    buffer_.resize(std::max(buffer_.size(), bytes + kDirectReadAlignment));
    void* begin = buffer_.data();
    std::size_t space = buffer_.size();
    return {static_cast<std::byte*>(std::align(kDirectReadAlignment, bytes, begin, space)), bytes};
  }

  const std::shared_ptr<File> file_;
  std::vector<std::byte> buffer_;
};

}  // namespace

Result<std::shared_ptr<File>> open_on_device(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files.open(path, OpenMode::kReadDirect));
  return std::shared_ptr<File>(std::make_shared<DeviceFile>(std::move(file)));
}

}  // namespace oncelog
