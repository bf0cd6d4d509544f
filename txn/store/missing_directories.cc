// Tracks unavailable data directories.
#include "txn/store/missing_directories.h"

#include <utility>

namespace oncelog {
namespace {

constexpr const char* kMissingDirectoryAdvice =
    "; mount and list the data directory, or give it up with `oncelog retire-dir`";

}  // namespace

Error missing_directory_error(const std::string& path) {
  return make_error(ErrorCode::kIo,
                    std::string("the store's data directory at this path is missing or empty") +
                        kMissingDirectoryAdvice)
      .at(path);
}

Error offline_log_error(const std::string& directory) {
  return make_error(ErrorCode::kIo, std::string("the log is in a data directory that is missing") +
                                        kMissingDirectoryAdvice)
      .at(directory);
}

void UnavailableDirectories::add(Directory directory) {
  const MutexLock lock(mutex_);
  directories_.push_back(std::move(directory));
}

void UnavailableDirectories::erase(const std::string& catalog_path) {
  const MutexLock lock(mutex_);
  std::erase_if(directories_,
                [&](const Directory& directory) { return directory.catalog_path == catalog_path; });
}

std::vector<UnavailableDirectories::Directory> UnavailableDirectories::all() const {
  const MutexLock lock(mutex_);
  return directories_;
}

bool UnavailableDirectories::empty() const {
  const MutexLock lock(mutex_);
  return directories_.empty();
}

Status UnavailableDirectories::check_may_create_logs() const {
  const MutexLock lock(mutex_);
  if (directories_.empty()) return {};
  return make_error(ErrorCode::kIo,
                    std::string("cannot create a log: it may already exist in this offline data "
                                "directory") +
                        kMissingDirectoryAdvice)
      .at(directories_.front().path);
}

}  // namespace oncelog
