// Turns read errors into events.
#include "txn/engine/read/damage_monitor.h"

#include <cerrno>

#include "oncelog/verify.h"

namespace oncelog {

void DamageMonitor::on_read_error(const char* operation, const Error& error) {
  const bool is_undecodable =
      error.code == ErrorCode::kCorruptBatch || error.code == ErrorCode::kInvalidRecord;
  const bool is_file_damaged =
      error.code == ErrorCode::kDamaged || error.sys_errno == ENOENT || error.sys_errno == EIO;
  if (!is_file_damaged && (!is_undecodable || exceeds_decode_limit(error))) return;
  // A batch with a valid CRC is stored as it was appended, even if it cannot be decoded.
  if (is_file_damaged) remember(error);
  ++corrupt_reads_;
  bool is_last = false;
  {
    const MutexLock lock(mutex_);
    if (reported_.size() == kPlacesMax || !reported_.emplace(error.path, error.position).second)
      return;
    is_last = reported_.size() == kPlacesMax;
  }
  notify_(std::string("a ") + operation + " found corruption: " + to_string(error) +
          (is_last ? "; further corruption in this log is only counted" : ""));
}

void DamageMonitor::remember(Error finding) {
  finding.code = ErrorCode::kDamaged;
  const MutexLock lock(mutex_);
  if (integrity_.ok()) integrity_ = std::move(finding);
}

Status DamageMonitor::integrity() const {
  const MutexLock lock(mutex_);
  return integrity_;
}

bool DamageMonitor::is_read_repeated(Offset offset) {
  constexpr std::uint32_t kFirstChecked = 3;
  constexpr std::uint32_t kCheckInterval = 16;  // many healthy readers also share an offset
  const MutexLock lock(mutex_);
  auto& [last, count] = reads_.at(static_cast<std::size_t>(offset) % reads_.size());
  count = std::exchange(last, offset) == offset ? count + 1 : 1;
  return count % kCheckInterval == kFirstChecked;
}

}  // namespace oncelog
