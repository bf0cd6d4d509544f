// C functions for consumers on an event loop.
#include <utility>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

/// The handle that decides where the consumer's callbacks run.
oncelog_store store_of(const oncelog_consumer& consumer) {
  return {consumer.owner, consumer.queue};
}

}  // namespace

extern "C" {

oncelog_error* oncelog_consumer_prefetch(oncelog_consumer* consumer, int32_t* ready) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    ONCELOG_REQUIRE(ready);
    consumer->records = {};
    ONCELOG_TRY_ASSIGN(const bool has_records, consumer->consumer->prefetch());
    *ready = has_records ? 1 : 0;
    return {};
  });
}

oncelog_error* oncelog_consumer_wait_async(oncelog_consumer* consumer, oncelog_status_callback done,
                                           void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    return start_async(store_of(*consumer), done, context,
                       [&](auto callback) { consumer->consumer->when(std::move(callback)); });
  });
}

oncelog_error* oncelog_consumer_commit_async(oncelog_consumer* consumer,
                                             oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    return start_async(store_of(*consumer), done, context,
                       [&](auto callback) { consumer->consumer->commit(std::move(callback)); });
  });
}

oncelog_error* oncelog_consumer_commit_offset_async(oncelog_consumer* consumer, const char* topic,
                                                    int32_t partition, int64_t offset,
                                                    oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    return start_async(store_of(*consumer), done, context, [&](auto callback) {
      consumer->consumer->commit(name, offset, std::move(callback));
    });
  });
}

}  // extern "C"
}  // namespace oncelog::c
