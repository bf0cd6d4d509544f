// syncfs for overlapping batches.
#include "storage/io/shared_sync.h"

#include <utility>

#include "storage/base/assert.h"
#include "storage/io/shortage.h"

namespace oncelog {

bool SharedSync::is_worthwhile(std::size_t logs) {
  constexpr std::size_t kLogsMin = 8;
  return logs >= kLogsMin;
}

std::optional<SharedSync::Batch> SharedSync::begin(const std::string& path, std::uint64_t device) {
  const std::uint64_t failures = failures_.load();
  Result<std::unique_ptr<FileSystemSync>> prepared = files_.prepare_file_system_sync(path);
  // If the error lasts, the individual syncs report it.
  if (!prepared.ok() || *prepared == nullptr) return std::nullopt;
  return Batch{std::move(prepared).value(), device, failures};
}

SharedSync::Device& SharedSync::find(std::uint64_t device) {
  const MutexLock lock(mutex_);
  return devices_[device];
}

Status SharedSync::sync(const Batch& batch) {
  ONCELOG_ASSERT(batch.file_system != nullptr);
  Device& state = find(batch.device);
  const MutexLock lock(state.mutex);
  if (batch.earlier_failures < state.last_failure) return state.failure;
  Status synced = batch.file_system->sync();
  if (!synced.ok() && !is_shortage(synced.error())) {
    state.last_failure = ++failures_;
    state.failure = synced;
  }
  return synced;
}

}  // namespace oncelog
