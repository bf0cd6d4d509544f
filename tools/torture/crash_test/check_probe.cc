// Prepares the emptied and the garbled directory.
#include "tools/torture/crash_test/check_probe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <vector>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/torture/crash_test/trace/directory.h"

namespace oncelog::crash_test {
namespace {

/// Keeps the holes, which can be far larger than the disk.
bool overwrite_data(int file, sim::Random& random) {
  std::array<std::uint64_t, 8192> noise{};
  for (off_t at = ::lseek(file, 0, SEEK_DATA); at >= 0; at = ::lseek(file, at, SEEK_DATA)) {
    const off_t end = ::lseek(file, at, SEEK_HOLE);
    if (end < 0) return false;
    while (at < end) {
      const std::size_t bytes = std::min(sizeof noise, static_cast<std::size_t>(end - at));
      std::generate_n(noise.begin(), (bytes + 7) / 8, [&] { return random.next(); });
      const ssize_t written = ::pwrite(file, noise.data(), bytes, at);
      if (written < 0) return false;
      at += written;
    }
  }
  return errno == ENXIO;  // no more data
}

/// Keeps the name, size and mode. Ignores anything but a regular file, and follows no link.
Status garble_file(const std::string& path, sim::Random& random) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0) return os_error(errno, "cannot inspect", path);
  if (!S_ISREG(status.st_mode)) return {};
  ::chmod(path.c_str(), S_IRUSR | S_IWUSR);  // if this fails, so does `open`
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC));
  if (file.valid() && overwrite_data(file.get(), random) &&
      ::fchmod(file.get(), status.st_mode & ALLPERMS) == 0)
    return {};
  return os_error(errno, "cannot overwrite", path);
}

/// An error, such as a program that is missing from the directory, would not pass a run either.
bool check_accepts(const Session& session) {
  const Result<Verdict> verdict = session.check(session.first_workload()->lines);
  return verdict.ok() && verdict->failure.empty();
}

Result<bool> accepts_wrong_directories(Session& session) {
  ONCELOG_TRY(session.first_workload()->copied);
  ONCELOG_TRY_ASSIGN(const std::vector<std::string> paths, list_directory(session.final_state()));
  if (paths.empty()) return false;  // an empty directory is the correct result
  const std::string& work = session.work();
  ONCELOG_TRY(remove_directory(work));
  if (::mkdir(work.c_str(), 0755) != 0) return os_error(errno, "cannot create a directory", work);
  if (!check_accepts(session)) return false;
  ONCELOG_TRY(copy_directory(session.final_state(), work));
  for (const std::string& path : paths)
    ONCELOG_TRY(garble_file((work + '/').append(path), session.random()));
  return check_accepts(session);
}

}  // namespace

std::optional<Gap> probe_check(Session& session) {
  session.options().on_progress("testing the check");
  const Result<bool> accepts = accepts_wrong_directories(session);
  if (!accepts.ok())
    return Gap{"check", "the check was not tested: " + to_string(accepts.error()), "correct that"};
  if (!*accepts) return std::nullopt;
  return Gap{"check",
             "the check accepts both an emptied and a garbled directory, with every line "
             "acknowledged",
             "make it exit with an error if data is lost; a pipe such as '| tee log' hides its "
             "exit code"};
}

}  // namespace oncelog::crash_test
