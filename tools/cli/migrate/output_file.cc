// Collects small appends into large writes.
#include "tools/cli/migrate/output_file.h"

namespace oncelog::tools::migrate {

Result<OutputFile> OutputFile::create(FileSystem& files, const std::string& path) {
  OutputFile out;
  ONCELOG_TRY_ASSIGN(out.file_, files.open(path, OpenMode::kCreate));
  ONCELOG_TRY(out.file_->truncate(0));
  return out;
}

Status OutputFile::append(std::span<const std::byte> bytes) {
  constexpr std::size_t kBufferBytes = 1 << 20;
  buffer_.insert(buffer_.end(), bytes.begin(), bytes.end());
  return buffer_.size() >= kBufferBytes ? flush() : Status{};
}

Status OutputFile::flush() {
  ONCELOG_TRY(file_->write_at(position_, buffer_));
  position_ += std::ssize(buffer_);
  buffer_.clear();
  return {};
}

Status OutputFile::finish() {
  ONCELOG_TRY(flush());
  ONCELOG_TRY(file_->sync());
  return file_->close();
}

}  // namespace oncelog::tools::migrate
