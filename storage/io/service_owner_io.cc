// Chooses between two file systems by the path of a new file.
#include "storage/io/service_owner_io.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "oncelog/forwarding_io.h"

#include "storage/internal/own_files.h"
#include "storage/io/posix_file_system.h"

namespace oncelog {
namespace {

/// The directory's own owner shows nothing, because root may keep its store in a user's directory.
bool has_files_of_service(const std::string& directory) {
  for (const std::string_view name :
       {std::string_view(".lock"), std::string_view("recovery-point-offset-checkpoint"),
        kBucketFileName}) {
    struct stat file {};
    if (::lstat((directory + '/').append(name).c_str(), &file) == 0) return file.st_uid != 0;
  }
  return false;
}

/// An absolute path that ends with a slash.
std::string as_path_prefix(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path + '/', error);
  return error ? path + '/' : whole.lexically_normal().string();
}

class ServiceOwnerFiles final : public ForwardingFileSystem {
 public:
  ServiceOwnerFiles(FileSystem& plain, std::unique_ptr<FileSystem> inheriting,
                    std::vector<std::string> prefixes)
      : ForwardingFileSystem(plain),
        inheriting_(std::move(inheriting)),
        prefixes_(std::move(prefixes)) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    return files_for(path).open(path, mode);
  }
  Status rename(const std::string& from, const std::string& to) override {
    return files_for(to).rename(from, to);
  }
  Status make_directory(const std::string& path) override {
    return files_for(path).make_directory(path);
  }

 private:
  FileSystem& files_for(const std::string& path) {
    const std::string whole = as_path_prefix(path);
    const auto contains = [&](const std::string& prefix) { return whole.starts_with(prefix); };
    return std::ranges::any_of(prefixes_, contains) ? *inheriting_ : base();
  }

  const std::unique_ptr<FileSystem> inheriting_;
  const std::vector<std::string> prefixes_;
};

class ServiceOwnerIo final : public ForwardingIo {
 public:
  ServiceOwnerIo(const std::shared_ptr<Io>& plain, std::unique_ptr<FileSystem> inheriting,
                 std::vector<std::string> prefixes)
      : ForwardingIo(plain), files_(plain->files(), std::move(inheriting), std::move(prefixes)) {}

  FileSystem& files() override { return files_; }

 private:
  ServiceOwnerFiles files_;
};

}  // namespace

Result<std::shared_ptr<Io>> make_system_io_for(const std::vector<std::string>& directories,
                                               const SystemIoOptions& options) {
  std::vector<std::string> prefixes;
  for (const std::string& directory : directories) {
    if (::geteuid() == 0 && has_files_of_service(directory))
      prefixes.push_back(as_path_prefix(directory));
  }
  if (prefixes.empty()) return make_system_io(options);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> plain, make_system_io(options));
  ONCELOG_TRY_ASSIGN(auto inheriting, PosixFileSystem::create(/*inherit_ownership=*/true));
  return std::shared_ptr<Io>(
      std::make_shared<ServiceOwnerIo>(plain, std::move(inheriting), std::move(prefixes)));
}

}  // namespace oncelog
