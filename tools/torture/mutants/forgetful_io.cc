// Forwards all file operations except some directory syncs.
#include "tools/torture/mutants/forgetful_io.h"

#include <set>
#include <string_view>
#include <utility>

namespace oncelog::torture {
namespace {

std::string directory_of(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

bool is_segment_path(const std::string& path) {
  constexpr std::string_view kSuffix = ".log";
  const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
  return name.size() > kSuffix.size() && name.substr(name.size() - kSuffix.size()) == kSuffix &&
         name.front() >= '0' && name.front() <= '9';
}

class ForgetfulFileSystem final : public ForwardingFileSystem {
 public:
  ForgetfulFileSystem(FileSystem& inner, ForgottenSync what)
      : ForwardingFileSystem(inner), what_(what) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    const bool may_create = mode == OpenMode::kCreate || mode == OpenMode::kCreateExclusive;
    if (may_create && what_ == ForgottenSync::kSyncAfterCreate && is_segment_path(path) &&
        !base().stat(path).ok()) {
      changed_.insert(directory_of(path));
    }
    return base().open(path, mode);
  }
  Status rename(const std::string& from, const std::string& to) override {
    if (what_ == ForgottenSync::kSyncAfterRename) changed_.insert(directory_of(to));
    return base().rename(from, to);
  }
  Status sync_directory(const std::string& path) override {
    if (changed_.erase(path) > 0) return {};
    return base().sync_directory(path);
  }

 private:
  ForgottenSync what_;
  std::set<std::string> changed_;  // directories whose next sync is forgotten
};

}  // namespace

ForgetfulIo::ForgetfulIo(std::shared_ptr<Io> inner, ForgottenSync what)
    : ForwardingIo(std::move(inner)),
      files_(std::make_unique<ForgetfulFileSystem>(base().files(), what)) {}

}  // namespace oncelog::torture
