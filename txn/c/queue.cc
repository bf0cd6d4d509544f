// C functions for completion queues.
#include <algorithm>
#include <memory>

#include "oncelog/completion_queue.h"

#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
extern "C" {

oncelog_error* oncelog_queue_new(oncelog_queue** queue) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(queue);
    ONCELOG_TRY_ASSIGN(std::unique_ptr<PolledQueue> created, PolledQueue::create());
    *queue = new oncelog_queue{std::make_unique<OwningProcess>(), std::move(created)};
    return {};
  });
}

oncelog_error* oncelog_queue_fd(oncelog_queue* queue, int* fd) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(queue);
    ONCELOG_REQUIRE(fd);
    *fd = queue->queue->native_handle();
    return {};
  });
}

oncelog_error* oncelog_queue_poll(oncelog_queue* queue, int64_t timeout_ms, size_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(queue);
    ONCELOG_TRY(check_range("timeout_ms", timeout_ms, -1));
    const std::shared_ptr<PolledQueue> held = queue->queue;  // a callback may free the handle
    const std::size_t ran = held->poll(std::min<std::int64_t>(timeout_ms, INT32_MAX) * 1'000'000);
    if (count != nullptr) *count = ran;
    return {};
  });
}

void oncelog_queue_free(oncelog_queue* queue) {
  free_handle(queue);
}

oncelog_error* oncelog_log_on_queue(oncelog_log* log, oncelog_queue* queue, oncelog_log** bound) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(bound);
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(queue);
    *bound = new oncelog_log{log->owner, log->log, queue->queue};
    return {};
  });
}

oncelog_error* oncelog_store_on_queue(oncelog_store* store, oncelog_queue* queue,
                                      oncelog_store** bound) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(bound);
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(queue);
    *bound = new oncelog_store{store->owner, queue->queue};
    return {};
  });
}

oncelog_error* oncelog_coordinator_on_queue(oncelog_coordinator* coordinator, oncelog_queue* queue,
                                            oncelog_coordinator** bound) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(bound);
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(queue);
    *bound = new oncelog_coordinator{coordinator->owner, coordinator->coordinator, queue->queue};
    return {};
  });
}

oncelog_error* oncelog_offsets_on_queue(oncelog_offsets* offsets, oncelog_queue* queue,
                                        oncelog_offsets** bound) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(bound);
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(queue);
    *bound = new oncelog_offsets{offsets->owner, offsets->offsets, queue->queue};
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
