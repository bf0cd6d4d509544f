// syncfs for overlapping batches.
#include "storage/io/shared_sync.h"

#include "storage/io/shortage.h"

namespace oncelog {

bool SharedSync::is_worthwhile(std::size_t logs) const {
  constexpr std::size_t kLogsMin = 8;
  return logs >= kLogsMin && files_.sync_file_system_reports_errors();
}

SharedSync::Device& SharedSync::find(std::uint64_t device) {
  const MutexLock lock(mutex_);
  return devices_[device];
}

Status SharedSync::sync(Batch batch, const std::string& path, std::uint64_t device) {
  Device& state = find(device);
  const MutexLock lock(state.mutex);
  if (batch < state.failed_before) return state.failure;
  Status synced = files_.sync_file_system(path);
  if (!synced.ok() && !is_shortage(synced.error())) {
    state.failed_before = Batch{++failures_};
    state.failure = synced;
  }
  return synced;
}

}  // namespace oncelog
