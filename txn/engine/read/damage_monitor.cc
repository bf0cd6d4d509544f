// Turns read errors into events.
#include "txn/engine/read/damage_monitor.h"

#include "oncelog/verify.h"

namespace oncelog {

void DamageMonitor::on_read_error(const char* operation, const Error& error) {
  const bool is_undecodable =
      error.code == ErrorCode::kCorruptBatch || error.code == ErrorCode::kInvalidRecord;
  if (error.code != ErrorCode::kDamaged && (!is_undecodable || exceeds_decode_limit(error))) return;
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

}  // namespace oncelog
