// A view of a file whose reads bypass the page cache, so that they show what the device holds.
//
// A file system without O_DIRECT, such as tmpfs, is read through its cache.
// THREADS  one at a time; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "oncelog/file_system.h"

#include "storage/io/huge_pages.h"
#include "storage/io/read_only_file.h"
#include "storage/writer/tail_file.h"

namespace oncelog {

class DeviceFile final : public ReadOnlyFile {
 public:
  /// The first call that needs the file opens it. `tail`, unless null, supplies the bytes that are
  /// only in memory.
  DeviceFile(FileSystem& files, std::string path, std::shared_ptr<TailFile> tail = nullptr);

  /// Opens the file now, unless all its bytes are in memory.
  Status open();
  /// Any position, size and address is allowed.
  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override;
  Result<FileStat> stat() override;
  const std::string& path() const noexcept override { return path_; }

 private:
  Result<std::size_t> read_blocks(std::int64_t position, std::span<std::byte> into);

  FileSystem& files_;
  const std::string path_;
  const std::shared_ptr<TailFile> tail_;
  const std::int64_t stored_end_;
  std::shared_ptr<File> file_;
  ReadMemory memory_;
  std::span<const std::byte> blocks_;  // the result of the last read
  std::int64_t blocks_position_ = 0;
};

}  // namespace oncelog
