// Forwards every call on a file except its sync.
#include "txn/log/copy/unsynced_files.h"

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

namespace oncelog {
namespace {

class UnsyncedFile final : public File {
 public:
  explicit UnsyncedFile(std::shared_ptr<File> file) : file_(std::move(file)) {}

  Status sync() override { return {}; }

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    return file_->read_at(position, into);
  }
  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override {
    return file_->write_at(position, bytes);
  }
  Status truncate(std::int64_t size) override { return file_->truncate(size); }
  Status allocate(std::int64_t position, std::int64_t bytes) override {
    return file_->allocate(position, bytes);
  }
  Status start_writeback(std::int64_t position, std::int64_t bytes) override {
    return file_->start_writeback(position, bytes);
  }
  Result<FileStat> stat() override { return file_->stat(); }
  Status set_modified_ms(std::int64_t modified_ms) override {
    return file_->set_modified_ms(modified_ms);
  }
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override {
    return file_->is_cached(position, bytes);
  }
  bool is_resident(std::int64_t position, std::int64_t bytes) override {
    return file_->is_resident(position, bytes);
  }
  Status lock() override { return file_->lock(); }
  Result<bool> is_locked() override { return file_->is_locked(); }
  Status close() override { return file_->close(); }
  int native_handle() const noexcept override { return file_->native_handle(); }
  const std::string& path() const noexcept override { return file_->path(); }

 private:
  const std::shared_ptr<File> file_;
};

}  // namespace

Result<std::shared_ptr<File>> UnsyncedFiles::open(const std::string& path, OpenMode mode) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, base().open(path, mode));
  return std::shared_ptr<File>(std::make_shared<UnsyncedFile>(std::move(file)));
}

}  // namespace oncelog
