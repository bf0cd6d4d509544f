// C functions for producers.
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/identity.h"
#include "txn/c/offsets.h"
#include "txn/c/records.h"
#include "txn/client/try_send.h"

namespace oncelog::c {
namespace {

/// Leaves the current time to the producer, whose own timestamps survive a step of the date.
Result<RecordInput> import_sent_record(const oncelog_record* record) {
  ONCELOG_TRY_ASSIGN(RecordInput input, import_record(record, kBatchHeaderBytes));
  ONCELOG_TRY_ASSIGN(const oncelog_record given, import_struct("record", record));
  if (given.timestamp_ms == 0) input.timestamp_ms = kNoTimestamp;
  return input;
}

Result<RecordInput> import_send(oncelog_producer* producer, oncelog_log* log,
                                const oncelog_record* record) {
  ONCELOG_REQUIRE(producer);
  ONCELOG_TRY(check_log_of(*producer->owner, log));
  return import_sent_record(record);
}

Result<RecordInput> import_send_to(oncelog_producer* producer, const char* topic,
                                   const oncelog_record* record) {
  ONCELOG_REQUIRE(producer);
  ONCELOG_REQUIRE(topic);
  return import_sent_record(record);
}

Status send_record(oncelog_producer* producer, oncelog_log* log, const oncelog_record* record,
                   const std::function<void(Result<Offset>)>& done) {
  const Result<RecordInput> input = import_send(producer, log, record);
  if (input.ok()) return producer->producer->send(log->log->name(), *input, done);
  if (done) done(input.error());
  return input.error();
}

}  // namespace

extern "C" {

oncelog_error* oncelog_producer_open(oncelog_coordinator* coordinator, oncelog_offsets* offsets,
                                     const oncelog_config* config, oncelog_producer** producer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(producer);
    ONCELOG_REQUIRE(coordinator);
    Backend backend{coordinator->owner->store, coordinator->coordinator};
    ONCELOG_TRY_ASSIGN(backend.offsets, offset_store_of(*coordinator->owner, offsets));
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

oncelog_error* oncelog_producer_begin_with(oncelog_producer* producer, oncelog_consumer* consumer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(consumer);
    return producer->producer->begin_with(*consumer->consumer);
  });
}

oncelog_error* oncelog_producer_send(oncelog_producer* producer, oncelog_log* log,
                                     const oncelog_record* record) {
  return guarded([&] { return send_record(producer, log, record, nullptr); });
}

oncelog_error* oncelog_producer_send_to(oncelog_producer* producer, const char* topic,
                                        const oncelog_record* record) {
  return guarded([&]() -> Status {
    ONCELOG_TRY_ASSIGN(const RecordInput input, import_send_to(producer, topic, record));
    return producer->producer->send_to(topic, input);
  });
}

oncelog_error* oncelog_producer_try_send(oncelog_producer* producer, oncelog_log* log,
                                         const oncelog_record* record, int32_t* is_sent) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(is_sent);
    *is_sent = 0;
    ONCELOG_TRY_ASSIGN(const RecordInput input, import_send(producer, log, record));
    *is_sent = try_send(*producer->producer, log->log->name(), input) ? 1 : 0;
    return {};
  });
}

oncelog_error* oncelog_producer_try_send_to(oncelog_producer* producer, const char* topic,
                                            const oncelog_record* record, int32_t* is_sent) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(is_sent);
    *is_sent = 0;
    ONCELOG_TRY_ASSIGN(const RecordInput input, import_send_to(producer, topic, record));
    *is_sent = try_send_to(*producer->producer, topic, input) ? 1 : 0;
    return {};
  });
}

oncelog_error* oncelog_producer_send_with_callback(oncelog_producer* producer, oncelog_log* log,
                                                   const oncelog_record* record,
                                                   oncelog_value_callback done, void* context) {
  std::shared_ptr<Completion<std::int64_t>> completion;
  oncelog_error* const error = guarded([&]() -> Status {
    ONCELOG_REQUIRE(done);
    completion = std::make_shared<Completion<std::int64_t>>(
        done, context, "the record was discarded before it was sent");
    return send_record(producer, log, record, [completion](const Result<Offset>& offset) {
      if (offset.ok()) return completion->succeed(*offset);
      completion->fail(offset.error());
    });
  });
  if (done != nullptr && completion == nullptr) done(context, error, kNoOffset);  // no memory
  return error;
}

oncelog_error* oncelog_producer_send_and_wait(oncelog_producer* producer, oncelog_log* log,
                                              const oncelog_record* record, int64_t* offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offset);
    // Shared, because the record can remain buffered after an error.
    const auto stored = std::make_shared<std::optional<Offset>>();
    ONCELOG_TRY(send_record(producer, log, record, [stored](const Result<Offset>& result) {
      if (result.ok()) *stored = *result;
    }));
    if (!stored->has_value()) ONCELOG_TRY(producer->producer->flush());
    return export_value(stored->value_or(kNoOffset), offset);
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

oncelog_error* oncelog_producer_send_offsets(oncelog_producer* producer, const char* group,
                                             const oncelog_group_offset* offsets, size_t count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(group);
    ONCELOG_TRY_ASSIGN(const auto positions, import_group_offsets(offsets, count));
    // The offset store would reject these too, but that fails the transaction.
    if (positions.empty()) return invalid("offsets", "is empty");
    for (const GroupOffset& position : positions)
      ONCELOG_TRY(check_range("offset", position.offset, 0));
    return producer->producer->send_offsets(group, positions);
  });
}

oncelog_error* oncelog_producer_send_positions(oncelog_producer* producer,
                                               oncelog_consumer* consumer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(consumer);
    if (consumer->owner != producer->owner) return invalid("consumer", "belongs to another store");
    if (consumer->group.empty()) return invalid("consumer", "has no group.id");
    return producer->producer->send_offsets(consumer->group, consumer->consumer->positions());
  });
}

oncelog_error* oncelog_producer_send_position_at(oncelog_producer* producer,
                                                 oncelog_consumer* consumer, const char* topic,
                                                 int32_t partition, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(consumer);
    if (consumer->owner != producer->owner) return invalid("consumer", "belongs to another store");
    if (consumer->group.empty()) return invalid("consumer", "has no group.id");
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    ONCELOG_TRY_ASSIGN(const GroupOffset position, consumer->consumer->position_at(name, offset));
    return producer->producer->send_offsets(consumer->group, {position});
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

oncelog_error* oncelog_producer_prepare(oncelog_producer* producer, int64_t* token_id,
                                        int32_t* token_epoch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(token_id);
    ONCELOG_REQUIRE(token_epoch);
    ONCELOG_TRY_ASSIGN(const PreparedToken token, producer->producer->prepare());
    *token_id = token.id;
    *token_epoch = token.epoch;
    return {};
  });
}

oncelog_error* oncelog_producer_complete(oncelog_producer* producer, int64_t token_id,
                                         int32_t token_epoch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    PreparedToken token;
    if (token_id != token.id || token_epoch != token.epoch) {
      ONCELOG_TRY_ASSIGN(token, import_producer(token_id, token_epoch));
    }
    return producer->producer->complete(token);
  });
}

oncelog_error* oncelog_producer_identity(oncelog_producer* producer, oncelog_identity* identity) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(identity);
    ONCELOG_TRY(check_struct("identity", identity));
    export_struct(export_identity(producer->producer->identity(), kDefaultTransactionVersion),
                  identity);
    return {};
  });
}

void oncelog_producer_free(oncelog_producer* producer) {
  free_handle(producer);
}

}  // extern "C"
}  // namespace oncelog::c
