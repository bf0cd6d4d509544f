// The file system of the forgetful seam: passes everything on but some directory fsyncs.
#include "tools/torture/mutants/forgetful_io.h"

#include <set>
#include <string_view>
#include <utility>

namespace oncelog::torture {
namespace {

std::string directory_of(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

bool is_log(const std::string& path) {
  constexpr std::string_view kSuffix = ".log";
  const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
  return name.size() > kSuffix.size() && name.substr(name.size() - kSuffix.size()) == kSuffix &&
         name.front() >= '0' && name.front() <= '9';
}

class ForgetfulFileSystem final : public FileSystem {
 public:
  ForgetfulFileSystem(FileSystem& inner, ForgottenSync what) : inner_(inner), what_(what) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    const bool may_create = mode == OpenMode::kCreate || mode == OpenMode::kCreateExclusive;
    if (may_create && what_ == ForgottenSync::kSyncAfterCreate && is_log(path) &&
        !inner_.stat(path).ok()) {
      changed_.insert(directory_of(path));
    }
    return inner_.open(path, mode);
  }
  Status rename(const std::string& from, const std::string& to) override {
    if (what_ == ForgottenSync::kSyncAfterRename) changed_.insert(directory_of(to));
    return inner_.rename(from, to);
  }
  Status sync_directory(const std::string& path) override {
    if (changed_.erase(path) > 0) return {};
    return inner_.sync_directory(path);
  }

  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    return inner_.list(directory);
  }
  Result<FileStat> stat(const std::string& path) override { return inner_.stat(path); }
  Result<std::int64_t> free_bytes(const std::string& path) override {
    return inner_.free_bytes(path);
  }
  Status unlink(const std::string& path) override { return inner_.unlink(path); }
  Status link(const std::string& existing, const std::string& name) override {
    return inner_.link(existing, name);
  }
  Status make_directory(const std::string& path) override { return inner_.make_directory(path); }
  Status remove_directory(const std::string& path) override {
    return inner_.remove_directory(path);
  }
  Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(
      const std::string& path) override {
    return inner_.prepare_file_system_sync(path);
  }
  Status sync_file_system(const std::string& path) override {
    return inner_.sync_file_system(path);
  }

 private:
  FileSystem& inner_;
  ForgottenSync what_;
  std::set<std::string> changed_;  // directories whose next sync is forgotten
};

}  // namespace

ForgetfulIo::ForgetfulIo(std::shared_ptr<Io> inner, ForgottenSync what)
    : inner_(std::move(inner)),
      files_(std::make_unique<ForgetfulFileSystem>(inner_->files(), what)) {}

}  // namespace oncelog::torture
