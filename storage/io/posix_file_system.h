// FileSystem over POSIX calls. Calls that only read metadata follow every symbolic link, because
// callers take a failed `stat` for a missing file. All others use a PathGuard.
//
// THREADS  any thread. The only shared resource is the placeholder descriptor of its files.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"

#include "storage/io/path_guard.h"
#include "storage/io/unique_fd.h"

namespace oncelog {

class PosixFileSystem final : public FileSystem {
 public:
  /// Fails only when no descriptor is left.
  static Result<std::unique_ptr<PosixFileSystem>> create(bool inherit_ownership = false);

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<std::vector<DirEntry>> list(const std::string& directory) override;
  Result<FileStat> stat(const std::string& path) override;
  Result<std::int64_t> free_bytes(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status unlink(const std::string& path) override;
  Status link(const std::string& existing, const std::string& name) override;
  Status make_directory(const std::string& path) override;
  Status remove_directory(const std::string& path) override;
  Status sync_directory(const std::string& path) override;
  Status sync_file_system(const std::string& path) override;
  Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(
      const std::string& path) override;
  std::size_t descriptor_limit() override;
  Result<std::string> absolute_path(const std::string& path) override;

 private:
  PosixFileSystem(std::shared_ptr<const UniqueFd> placeholder, bool inherit_ownership)
      : placeholder_(std::move(placeholder)), inherit_ownership_(inherit_ownership) {}

  std::shared_ptr<const UniqueFd> placeholder_;
  const bool inherit_ownership_;
  const PathGuard guard_;
};

}  // namespace oncelog
