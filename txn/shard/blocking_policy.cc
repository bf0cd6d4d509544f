// The rules for blocking calls.
//
// io_uring hands fsyncs and buffered writes to kernel threads, which takes longer than `pwrite` and
// `fdatasync`. A blocking call, however, stalls the whole shard if the disk stalls. So a shard's
// own thread makes only small or lone writes itself, and only while its syncs average under 1 ms
// and a stall would delay no event loop.
//
// A blocking caller has to wait anyway, so it runs any lone write. Under the conditions above, it
// also runs a lone sync or a journal frame. It then runs the round that the finished frame asks
// for, which would otherwise wake the shard's thread. `Store::poll` leaves all I/O to the queue.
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
