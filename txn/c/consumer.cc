// C functions for consumers.
#include <utility>

#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/records.h"

namespace oncelog::c {
extern "C" {

oncelog_error* oncelog_consumer_open(oncelog_store* store, oncelog_offsets* offsets,
                                     const oncelog_partition* names, size_t count,
                                     const oncelog_config* config, oncelog_consumer** consumer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(consumer);
    ONCELOG_REQUIRE(store);
    Backend backend{store->owner->store};
    ONCELOG_TRY_ASSIGN(backend.offsets, offset_store_of(*store->owner, offsets));
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    ONCELOG_TRY_ASSIGN(const ConsumerOptions options, consumer_options(config));
    if (offsets == nullptr && !options.group.empty())
      return invalid("offsets", "is null, but group.id is set");
    ONCELOG_TRY_ASSIGN(auto opened, Consumer::open(backend, partitions, options));
    *consumer = new oncelog_consumer{store->owner, std::move(opened), options.group, store->queue};
    return {};
  });
}

oncelog_error* oncelog_consumer_subscribe(oncelog_store* store, oncelog_offsets* offsets,
                                          const char* const* topics, size_t count,
                                          const oncelog_config* config,
                                          oncelog_consumer** consumer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(consumer);
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(topics);
    Backend backend{store->owner->store};
    ONCELOG_TRY_ASSIGN(backend.offsets, offset_store_of(*store->owner, offsets));
    if (count > INT32_MAX) return invalid("count", "is too large");
    std::vector<std::string> names;
    for (const char* const topic : std::span(topics, count)) {
      ONCELOG_REQUIRE(topic);
      names.emplace_back(topic);
    }
    ONCELOG_TRY_ASSIGN(const SubscribeOptions options, subscribe_options(config));
    if (offsets == nullptr && !options.group.empty())
      return invalid("offsets", "is null, but group.id is set");
    ONCELOG_TRY_ASSIGN(auto opened, Consumer::subscribe(backend, names, options));
    *consumer = new oncelog_consumer{store->owner, std::move(opened), options.group, store->queue};
    return {};
  });
}

oncelog_error* oncelog_consumer_poll(oncelog_consumer* consumer, int64_t timeout_ms,
                                     size_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    ONCELOG_REQUIRE(count);
    ONCELOG_TRY(check_range("timeout_ms", timeout_ms, -1));
    consumer->records = {};
    ONCELOG_TRY_ASSIGN(consumer->records,
                       consumer->consumer->poll(timeout_ms < 0 ? kUnlimited : timeout_ms));
    *count = consumer->records.size();
    return {};
  });
}

oncelog_error* oncelog_consumer_wake_up(oncelog_consumer* consumer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    consumer->consumer->wake_up();
    return {};
  });
}

oncelog_error* oncelog_consumer_record(oncelog_consumer* consumer, size_t index,
                                       oncelog_record* record, oncelog_partition* name) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    ONCELOG_REQUIRE(record);
    ONCELOG_TRY(check_struct("record", record));
    ONCELOG_TRY(check_index(index, consumer->records.size()));
    const ConsumedRecord& consumed = consumer->records[index];
    export_struct(export_record(consumed.record, consumer->headers), record);
    if (name != nullptr) *name = export_name(*consumed.partition);
    return {};
  });
}

oncelog_error* oncelog_consumer_position(oncelog_consumer* consumer, const char* topic,
                                         int32_t partition, int64_t* offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    ONCELOG_REQUIRE(offset);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    // Unlike `positions`, this reports a rewind that failed after an abort. It reads no batch.
    ONCELOG_TRY(consumer->consumer->position_at(name, 0));
    for (const GroupOffset& position : consumer->consumer->positions()) {
      if (position.partition == name) return export_value(position.offset, offset);
    }
    return make_error(ErrorCode::kNotFound, to_string(name) + " is not assigned to this consumer");
  });
}

oncelog_error* oncelog_consumer_seek(oncelog_consumer* consumer, const char* topic,
                                     int32_t partition, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    ONCELOG_TRY(check_range("offset", offset, ONCELOG_SEEK_EARLIEST));
    consumer->records = {};
    if (offset >= 0) return consumer->consumer->seek(name, offset);
    const bool latest = offset == ONCELOG_SEEK_LATEST;
    return consumer->consumer->seek(name, latest ? OffsetReset::kLatest : OffsetReset::kEarliest);
  });
}

oncelog_error* oncelog_consumer_rewind(oncelog_consumer* consumer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    consumer->records = {};
    return consumer->consumer->rewind();
  });
}

oncelog_error* oncelog_consumer_commit(oncelog_consumer* consumer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    consumer->records = {};
    return consumer->consumer->commit();
  });
}

oncelog_error* oncelog_consumer_commit_offset(oncelog_consumer* consumer, const char* topic,
                                              int32_t partition, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(consumer);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    return consumer->consumer->commit(name, offset);
  });
}

void oncelog_consumer_free(oncelog_consumer* consumer) {
  free_handle(consumer);
}

}  // extern "C"
}  // namespace oncelog::c
