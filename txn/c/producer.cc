// C functions for the application's side of transactions: producers and group offsets.
#include <memory>
#include <utility>

#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/records.h"

struct oncelog_offsets {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::shared_ptr<oncelog::OffsetStore> offsets;
};

struct oncelog_producer {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::unique_ptr<oncelog::Producer> producer;
};

namespace oncelog::c {
extern "C" {

oncelog_error* oncelog_offsets_open(oncelog_store* store, const oncelog_config* config,
                                    oncelog_offsets** offsets) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(offsets);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const OffsetStoreOptions options, offset_store_options(config));
    ONCELOG_TRY_ASSIGN(auto opened, OffsetStore::open(store->owner->store, options));
    *offsets = new oncelog_offsets{store->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_offsets_commit(oncelog_offsets* offsets, const char* group,
                                      const char* topic, int32_t partition, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    GroupOffset position;
    position.offset = offset;
    ONCELOG_TRY_ASSIGN(position.partition, import_name(topic, partition));
    return offsets->offsets->commit(group, {position});
  });
}

oncelog_error* oncelog_offsets_get(oncelog_offsets* offsets, const char* group, const char* topic,
                                   int32_t partition, int64_t* offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_REQUIRE(offset);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    ONCELOG_TRY_ASSIGN(const auto positions, offsets->offsets->offsets(group));
    for (const GroupOffset& position : positions) {
      if (position.partition != name) continue;
      if (!position.pending) return export_value(position.offset, offset);
      return make_error(ErrorCode::kUnstableOffsetCommit,
                        "an open transaction has an offset for " + to_string(name));
    }
    return export_value(kNoOffset, offset);
  });
}

void oncelog_offsets_free(oncelog_offsets* offsets) {
  free_handle(offsets);
}

oncelog_error* oncelog_producer_open(oncelog_coordinator* coordinator, oncelog_offsets* offsets,
                                     const oncelog_config* config, oncelog_producer** producer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(producer);
    ONCELOG_REQUIRE(coordinator);
    Backend backend{coordinator->owner->store, coordinator->coordinator};
    if (offsets != nullptr) {
      if (offsets->owner != coordinator->owner)
        return invalid("offsets", "belongs to another store");
      backend.offsets = offsets->offsets;
    }
    ONCELOG_TRY_ASSIGN(ProducerOptions options, producer_options(config));
    ONCELOG_TRY_ASSIGN(auto opened, Producer::open(std::move(backend), std::move(options)));
    *producer = new oncelog_producer{coordinator->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_producer_begin(oncelog_producer* producer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    return producer->producer->begin();
  });
}

oncelog_error* oncelog_producer_send(oncelog_producer* producer, oncelog_log* log,
                                     const oncelog_record* record) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_TRY(check_log_of(*producer->owner, log));
    ONCELOG_TRY_ASSIGN(const RecordInput input, import_record(record, kBatchHeaderBytes));
    return producer->producer->send(log->log->name(), input);
  });
}

oncelog_error* oncelog_producer_send_offset(oncelog_producer* producer, const char* group,
                                            const char* topic, int32_t partition, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(group);
    ONCELOG_TRY(check_range("offset", offset, 0));
    GroupOffset position;
    position.offset = offset;
    ONCELOG_TRY_ASSIGN(position.partition, import_name(topic, partition));
    return producer->producer->send_offsets(group, {position});
  });
}

oncelog_error* oncelog_producer_flush(oncelog_producer* producer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    return producer->producer->flush();
  });
}

oncelog_error* oncelog_producer_commit(oncelog_producer* producer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    return producer->producer->commit();
  });
}

oncelog_error* oncelog_producer_abort(oncelog_producer* producer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    return producer->producer->abort();
  });
}

void oncelog_producer_free(oncelog_producer* producer) {
  free_handle(producer);
}

}  // extern "C"
}  // namespace oncelog::c
