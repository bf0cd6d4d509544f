// Calls are counted by kind of fault, so an earlier recording can name one by its ordinal.
#include "tools/torture/crash_test/recorder/fault_injector.h"

namespace oncelog::crash_test {

bool FaultInjector::is_chosen(FaultKind kind, const std::string& path, const Origin& origin) {
  const std::size_t ordinal = calls_by_kind_.at(static_cast<std::size_t>(kind))++;
  Trace& trace = builder_.trace();
  trace.possible_faults.push_back({kind, ordinal, builder_.site_of(origin, path)});
  if (!fault_ || fault_->kind != kind || fault_->ordinal != ordinal) return false;
  trace.fault = trace.operations.size();
  return true;
}

Result<bool> FaultInjector::fails_sync(const RecordedFile& file, const Origin& origin) {
  if (!is_chosen(FaultKind::kSync, file.path, origin)) return false;
  ONCELOG_TRY(builder_.add({.kind = OperationKind::kFailedSync,
                            .file = file.id,
                            .path = file.path,
                            .sequence = builder_.last_sequence()},
                           origin));
  return true;
}

Result<bool> FaultInjector::lacks_space(const std::string& path, const Origin& origin) {
  if (!is_disk_full_ && is_chosen(FaultKind::kSpace, path, origin)) {
    is_disk_full_ = true;
    ONCELOG_TRY(builder_.add({.kind = OperationKind::kNoSpace, .path = path}, origin));
  }
  return is_disk_full_;
}

}  // namespace oncelog::crash_test
