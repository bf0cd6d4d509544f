// The rules for blocking calls.
#include "txn/shard/blocking_policy.h"

#include "storage/io/small_writes.h"

namespace oncelog {

bool BlockingPolicy::allows(DriverKind driver, IoRequest::Kind kind, std::size_t submitted,
                            std::size_t in_flight) const {
  const bool is_write = kind == IoRequest::Kind::kWrite;
  const bool is_safe = !is_shared_ && sync_ns_ < kFastSyncNs;
  switch (driver) {
    case DriverKind::kBlockingCaller:
      // A buffered write does not wait for a flush, and the handoff would be most of its cost.
      return is_safe || (is_write && in_flight == 1);
    case DriverKind::kOwnThread:
      // The ring would wake a kernel thread for each file, which takes longer than the write.
      return is_safe && is_write &&
             (submitted == in_flight || submitted >= SmallWrites::kSharedMin);
    case DriverKind::kPoller:
      break;
  }
  return false;
}

}  // namespace oncelog
