// C API: completion queues, for several event loops on one store.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once
// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.

#include "oncelog/c/error.h"
#include "oncelog/c/types.h"

#ifdef __cplusplus
extern "C" {
#endif

/// See oncelog::PolledQueue. Poll it from one thread at a time.
typedef struct oncelog_queue oncelog_queue;

oncelog_error* oncelog_queue_new(oncelog_queue** queue);
/// Returns a descriptor that is readable while callbacks are queued. The queue owns it.
oncelog_error* oncelog_queue_fd(oncelog_queue* queue, int* fd);
/// Runs the queued callbacks. Waits up to `timeout_ms` for the first, or without a limit if that is
/// -1. `count` is optional.
oncelog_error* oncelog_queue_poll(oncelog_queue* queue, int64_t timeout_ms, size_t* count);
/// Poll until every call on the queue has completed before you free it. Otherwise their callbacks
/// never run, and their memory is leaked.
void oncelog_queue_free(oncelog_queue* queue);
/// Returns another handle to the log, whose callbacks run in `oncelog_queue_poll`. See
/// oncelog::on_queue.
oncelog_error* oncelog_log_on_queue(oncelog_log* log, oncelog_queue* queue, oncelog_log** bound);
/// The same for the callbacks of a store's own functions. Logs opened through it have no queue.
oncelog_error* oncelog_store_on_queue(oncelog_store* store, oncelog_queue* queue,
                                      oncelog_store** bound);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
