// The table of locked descriptors and its fork handlers.
#include "storage/io/file_lock.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <string>
#include <vector>

#include <pthread.h>

#include "storage/base/assert.h"
#include "storage/io/unique_fd.h"

namespace oncelog {
namespace {

struct LockedDescriptor {
  int descriptor = -1;
  int placeholder = -1;
  pid_t owner = 0;  // for a child that was created without running fork handlers
};

/// THREADS  `mutex` guards the other members and is held across a fork.
struct LockTable {
  std::mutex mutex;
  std::vector<LockedDescriptor> locked;
};

/// Never destroyed, because files can be closed during static destruction.
LockTable& lock_table() {
  static LockTable& table = *new LockTable;
  return table;
}

void drop_locks_in_child() {
  LockTable& table = lock_table();
  for (const LockedDescriptor& entry : table.locked) {
    // dup3 fails if RLIMIT_NOFILE was lowered below the descriptor, and then nothing can reuse it.
    if (::dup3(entry.placeholder, entry.descriptor, O_CLOEXEC) < 0) ::close(entry.descriptor);
  }
  table.locked.clear();
  table.mutex.unlock();
}

int set_whole_file_lock(int descriptor, int type) {
  struct flock lock {};
  lock.l_type = static_cast<decltype(lock.l_type)>(type);
  lock.l_whence = SEEK_SET;
  while (::fcntl(descriptor, F_OFD_SETLK, &lock) != 0) {
    if (errno != EINTR) return errno == EAGAIN ? EACCES : errno;
  }
  return 0;
}

/// A child forked since the file was opened shares its description, and would share the lock.
/// Without /proc or a free descriptor, the description is kept.
void unshare_description(int descriptor) {
  const std::string path = "/proc/self/fd/" + std::to_string(descriptor);
  const UniqueFd reopened(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (reopened.valid()) static_cast<void>(::dup3(reopened.get(), descriptor, O_CLOEXEC));
}

}  // namespace

int lock_descriptor(int descriptor, int placeholder) {
  ONCELOG_ASSERT(descriptor >= 0 && placeholder >= 0);
  LockTable& table = lock_table();
  static const int registration_error = ::pthread_atfork(
      [] { lock_table().mutex.lock(); }, [] { lock_table().mutex.unlock(); }, drop_locks_in_child);
  if (registration_error != 0) return registration_error;

  const std::lock_guard guard(table.mutex);
  const auto found = std::ranges::find(table.locked, descriptor, &LockedDescriptor::descriptor);
  if (found != table.locked.end()) return 0;
  // A file that was closed or inherited refers to the placeholder, a directory, and is not
  // reopened.
  unshare_description(descriptor);
  const int error = set_whole_file_lock(descriptor, F_WRLCK);
  if (error == 0) table.locked.push_back({descriptor, placeholder, ::getpid()});
  return error;
}

void unlock_descriptor(int descriptor) {
  LockTable& table = lock_table();
  const std::lock_guard guard(table.mutex);
  const auto found = std::ranges::find(table.locked, descriptor, &LockedDescriptor::descriptor);
  if (found == table.locked.end()) return;
  // Closing is not enough: a child shares the description until its fork handler or exec has run.
  if (found->owner == ::getpid()) static_cast<void>(set_whole_file_lock(descriptor, F_UNLCK));
  table.locked.erase(found);
}

}  // namespace oncelog
