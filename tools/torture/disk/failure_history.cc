// Workers are separate processes, so a file lock decides which failure is the first.
#include "tools/torture/disk/failure_history.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <fstream>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"

namespace oncelog::torture::disk {

Status export_first_history(const std::string& path, const Recording& recording,
                            const Failure& failure) {
  const UniqueFd lock(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  struct stat file {};
  if (!lock.valid() || ::flock(lock.get(), LOCK_EX) != 0 || ::fstat(lock.get(), &file) != 0)
    return os_error(errno, "cannot lock the history file", path);
  if (file.st_size > 0) return {};
  std::ofstream out(path);
  HistoryWriter history(out, "disk", failure.seed);
  recording.write_events(failure.log_entries, history);
  history.add("violation", Json::object({{"invariant", failure.invariant},
                                         {"what", failure.what},
                                         {"how", failure.state},
                                         {"fs", to_string(failure.file_system)}}));
  if (!out.flush()) return os_error(errno, "cannot write the history", path);
  return {};
}

}  // namespace oncelog::torture::disk
