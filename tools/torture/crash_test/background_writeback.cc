// sync_file_range writes pages without a flush, and fsync commits the metadata of all files.
#include "tools/torture/crash_test/background_writeback.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <vector>

#include "storage/io/unique_fd.h"
#include "tools/torture/crash_test/trace/owner_access.h"
#include "tools/torture/disk/folder.h"

namespace oncelog::crash_test {

void write_back_randomly(const std::string& work, const std::string& root, sim::Random& random) {
  if (random.percent(50)) {
    torture::disk::Folder folder(root);
    folder.write("unrelated", "x");
    folder.sync_file("unrelated");
    folder.remove("unrelated");
    return;
  }
  const UnlockedDirectory listed(work);
  const std::vector<std::string>& paths = listed.paths();
  if (paths.empty()) return;
  const std::string path = work + '/' + paths[random.below(paths.size())];
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return;
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  const auto begin =
      random.percent(50) ? 0 : random.below(static_cast<std::uint64_t>(status.st_size));
  ::sync_file_range(file.get(), static_cast<off_t>(begin), 0,
                    SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
}

}  // namespace oncelog::crash_test
