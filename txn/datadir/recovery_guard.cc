// Creates and removes the guard.
#include "txn/datadir/recovery_guard.h"

#include <algorithm>

#include "storage/internal/own_files.h"

namespace oncelog {

bool shows_interruption(std::span<const DirEntry> entries) {
  return std::ranges::any_of(entries, [](const DirEntry& entry) {
    return entry.name.starts_with(kJournalGuard) || entry.name.starts_with(kJournalFile);
  });
}

Status RecoveryGuard::make() {
  const Status made = files_.make_directory(data_dir_ + '/' + std::string(kTransactionGuard));
  return !made.ok() && made.error().code == ErrorCode::kAlreadyExists ? Status() : made;
}

Status RecoveryGuard::create(Reserve& reserve) {
  const Status made = reserve.run(Reserve::Use::kDirectory, [this] { return make(); });
  is_postponed_ = !made.ok() && made.error().code == ErrorCode::kDiskFull;
  return is_postponed_ ? Status() : made;
}

void RecoveryGuard::create_if_postponed() {
  if (is_postponed_ && make().ok() && files_.sync_directory(data_dir_).ok()) is_postponed_ = false;
}

Status RecoveryGuard::remove() {
  is_postponed_ = false;
  const Status removed = files_.remove_directory(data_dir_ + '/' + std::string(kTransactionGuard));
  return !removed.ok() && removed.error().code == ErrorCode::kNotFound ? Status() : removed;
}

}  // namespace oncelog
