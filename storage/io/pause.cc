// Waiting in real or simulated time.
#include "storage/io/pause.h"

#include <memory>
#include <vector>

namespace oncelog {

Status pause(Io& io, std::int64_t duration_ns) {
  if (io.has_threads()) {
    io.clock().sleep_ns(duration_ns);
    return {};
  }
  // An idle queue advances simulated time even if a Clock wrapper does not forward `sleep_ns`.
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<IoQueue> queue, io.make_queue());
  Clock& time = io.clock();
  const std::int64_t end_ns = time.monotonic_ns() + duration_ns;
  std::vector<IoCompletion> none;
  while (time.monotonic_ns() < end_ns)
    queue->poll(none, end_ns - time.monotonic_ns());
  return {};
}

}  // namespace oncelog
