// Creates the files of a crash state.
#include "tools/torture/crash_test/trace/directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <vector>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/torture/crash_test/trace/owner_access.h"

namespace oncelog::crash_test {
namespace {

bool write_regular_file(const sim::FileImage& image, const std::string& path) {
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) return false;
  off_t position = 0;
  for (const sim::PagePtr& page : image.pages) {
    errno = ENOSPC;  // the cause of a short write
    if (page && ::pwrite(file.get(), page->data(), page->size(), position) != sim::kPageBytes)
      return false;
    position += sim::kPageBytes;
  }
  return ::ftruncate(file.get(), image.size) == 0;
}

bool write_entry(const FileTree& tree, sim::InodeId file, const std::string& path) {
  const Attributes& attributes = tree.attributes(file);
  if (S_ISDIR(attributes.mode)) return ::mkdir(path.c_str(), 0700) == 0;
  if (S_ISLNK(attributes.mode)) return ::symlink(attributes.target.c_str(), path.c_str()) == 0;
  if (S_ISFIFO(attributes.mode)) return ::mkfifo(path.c_str(), 0600) == 0;
  return write_regular_file(tree.disk().file(file).live(), path);
}

bool set_attributes(const Attributes& attributes, const std::string& path) {
  if (::geteuid() == 0 && ::lchown(path.c_str(), attributes.owner, attributes.group) != 0)
    return false;
  return S_ISLNK(attributes.mode) || ::chmod(path.c_str(), attributes.mode & ALLPERMS) == 0;
}

}  // namespace

Status write_directory(const FileTree& tree, const std::string& directory) {
  ONCELOG_TRY(remove_directory(directory));
  std::vector<NamedFile> files = tree.list();
  std::map<sim::InodeId, std::string> written;
  for (NamedFile& named : files) {
    named.path = named.file == sim::kRootInode ? directory : directory + '/' + named.path;
    const auto [first, is_first] = written.emplace(named.file, named.path);
    const bool created = is_first ? write_entry(tree, named.file, named.path)
                                  : ::link(first->second.c_str(), named.path.c_str()) == 0;
    if (!created) return os_error(errno, "cannot write a crash state", named.path);
  }
  // A directory's mode may forbid access to its entries, so they come first.
  std::ranges::reverse(files);
  for (const NamedFile& named : files) {
    if (!set_attributes(tree.attributes(named.file), named.path))
      return os_error(errno, "cannot set the mode or owner", named.path);
  }
  return {};
}

Status remove_directory(const std::string& directory) {
  std::error_code error;
  std::filesystem::remove_all(directory, error);
  if (error) {
    const UnlockedDirectory unlocked(directory);
    std::filesystem::remove_all(directory, error);
  }
  return error ? os_error(error.value(), "cannot remove", directory) : Status();
}

}  // namespace oncelog::crash_test
