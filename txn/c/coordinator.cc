// C functions for the broker's side of transactions.
#include <utility>

#include "oncelog/control_record.h"

#include "storage/io/system_clock.h"
#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/identity.h"

namespace oncelog::c {
namespace {

struct InitRequest {
  InitProducer init;
  int transaction_version = kDefaultTransactionVersion;
};

Result<InitRequest> import_init(const char* transactional_id, std::int32_t timeout_ms,
                                const oncelog_identity* expected) {
  InitRequest request;
  request.init.timeout_ms = timeout_ms;
  if (transactional_id != nullptr) request.init.transactional_id = transactional_id;
  if (expected == nullptr) return request;
  ONCELOG_TRY_ASSIGN(oncelog_identity given, import_struct("expected", expected));
  const bool is_new =
      given.producer_id == kNoProducerId && given.producer_epoch == kNoProducerEpoch;
  if (is_new) given = {sizeof(given), 0, 0, given.transaction_version};  // only the version counts
  ONCELOG_TRY_ASSIGN(const auto producer, import_identity(is_new ? &given : expected));
  if (!is_new) request.init.expected = producer.identity;
  request.transaction_version = producer.transaction_version;
  return request;
}

Result<EndTransaction> import_outcome(std::int32_t outcome) {
  ONCELOG_TRY(check_range("outcome", outcome, ONCELOG_ABORT, ONCELOG_COMMIT));
  return EndTransaction{.commit = outcome == ONCELOG_COMMIT};
}

}  // namespace

extern "C" {

oncelog_error* oncelog_coordinator_open(oncelog_store* store, const oncelog_config* config,
                                        oncelog_coordinator** coordinator) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(coordinator);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const CoordinatorOptions options, coordinator_options(config));
    ONCELOG_TRY_ASSIGN(auto opened, TransactionCoordinator::open(store->owner->store, options));
    *coordinator = new oncelog_coordinator{store->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_coordinator_init_producer(oncelog_coordinator* coordinator,
                                                 const char* transactional_id, int32_t timeout_ms,
                                                 const oncelog_identity* expected,
                                                 oncelog_identity* identity) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(identity);
    ONCELOG_TRY(check_struct("identity", identity));
    ONCELOG_TRY_ASSIGN(const auto request, import_init(transactional_id, timeout_ms, expected));
    ONCELOG_TRY_ASSIGN(const auto assigned, coordinator->coordinator->init_producer(request.init));
    export_struct(export_identity(assigned, request.transaction_version), identity);
    return {};
  });
}

oncelog_error* oncelog_coordinator_init_producer_async(
    oncelog_coordinator* coordinator, const char* transactional_id, int32_t timeout_ms,
    const oncelog_identity* expected, oncelog_identity_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto request, import_init(transactional_id, timeout_ms, expected));
    const auto start = [&](auto callback) {
      coordinator->coordinator->init_producer(request.init, std::move(callback));
    };
    const auto convert = [version = request.transaction_version](const ProducerIdentity& assigned) {
      return export_identity(assigned, version);
    };
    return start_async(*coordinator, done, context, start, convert);
  });
}

oncelog_error* oncelog_coordinator_add_partition(oncelog_coordinator* coordinator,
                                                 const char* transactional_id,
                                                 const oncelog_identity* identity,
                                                 oncelog_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY(check_log_of(*coordinator->owner, log));
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    return coordinator->coordinator->add_partitions(producer, {log->log->name()});
  });
}

oncelog_error* oncelog_coordinator_add_partition_async(oncelog_coordinator* coordinator,
                                                       const char* transactional_id,
                                                       const oncelog_identity* identity,
                                                       oncelog_log* log,
                                                       oncelog_status_callback done,
                                                       void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY(check_log_of(*coordinator->owner, log));
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    return start_async(*coordinator, done, context, [&](auto callback) {
      coordinator->coordinator->add_partitions(producer, {log->log->name()}, std::move(callback));
    });
  });
}

oncelog_error* oncelog_coordinator_add_partitions(oncelog_coordinator* coordinator,
                                                  const char* transactional_id,
                                                  const oncelog_identity* identity,
                                                  const oncelog_partition* names, size_t count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    return coordinator->coordinator->add_partitions(producer, partitions);
  });
}

// NOLINTNEXTLINE(readability-function-size): the blocking form, plus callback and context.
oncelog_error* oncelog_coordinator_add_partitions_async(oncelog_coordinator* coordinator,
                                                        const char* transactional_id,
                                                        const oncelog_identity* identity,
                                                        const oncelog_partition* names,
                                                        size_t count, oncelog_status_callback done,
                                                        void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    return start_async(*coordinator, done, context, [&](auto callback) {
      coordinator->coordinator->add_partitions(producer, partitions, std::move(callback));
    });
  });
}

oncelog_error* oncelog_coordinator_add_offsets(oncelog_coordinator* coordinator,
                                               const char* transactional_id,
                                               const oncelog_identity* identity,
                                               const char* group) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_REQUIRE(group);
    return coordinator->coordinator->add_offsets(producer, group).status();
  });
}

oncelog_error* oncelog_coordinator_add_offsets_async(oncelog_coordinator* coordinator,
                                                     const char* transactional_id,
                                                     const oncelog_identity* identity,
                                                     const char* group,
                                                     oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_REQUIRE(group);
    return start_async(*coordinator, done, context, [&](auto callback) {
      coordinator->coordinator->add_offsets(producer, group, std::move(callback));
    });
  });
}

oncelog_error* oncelog_coordinator_verify(oncelog_coordinator* coordinator,
                                          const char* transactional_id,
                                          const oncelog_identity* identity,
                                          const oncelog_partition* names, size_t count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    return coordinator->coordinator->verify(producer, partitions);
  });
}

// NOLINTNEXTLINE(readability-function-size): the blocking form, plus callback and context.
oncelog_error* oncelog_coordinator_verify_async(oncelog_coordinator* coordinator,
                                                const char* transactional_id,
                                                const oncelog_identity* identity,
                                                const oncelog_partition* names, size_t count,
                                                oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    return start_async(*coordinator, done, context, [&](auto callback) {
      coordinator->coordinator->verify(producer, partitions, std::move(callback));
    });
  });
}

oncelog_error* oncelog_coordinator_begin_write(oncelog_coordinator* coordinator,
                                               const char* transactional_id,
                                               const oncelog_identity* identity, oncelog_log* log,
                                               int32_t sequence, int64_t* guard) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(guard);
    ONCELOG_TRY(check_log_of(*coordinator->owner, log));
    ONCELOG_TRY(check_range("sequence", sequence, 0));
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    return export_value(coordinator->coordinator->begin_write(producer, log->log->name(), sequence),
                        guard);
  });
}

// NOLINTNEXTLINE(readability-function-size): the blocking form, plus callback and context.
oncelog_error* oncelog_coordinator_begin_write_async(oncelog_coordinator* coordinator,
                                                     const char* transactional_id,
                                                     const oncelog_identity* identity,
                                                     oncelog_log* log, int32_t sequence,
                                                     oncelog_value_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY(check_log_of(*coordinator->owner, log));
    ONCELOG_TRY(check_range("sequence", sequence, 0));
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    return start_async(*coordinator, done, context, [&](auto callback) {
      coordinator->coordinator->begin_write(producer, log->log->name(), sequence,
                                            std::move(callback));
    });
  });
}

oncelog_error* oncelog_coordinator_end(oncelog_coordinator* coordinator,
                                       const char* transactional_id,
                                       const oncelog_identity* identity, int32_t outcome,
                                       oncelog_identity* next) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(next);
    ONCELOG_TRY(check_struct("next", next));
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_TRY_ASSIGN(const EndTransaction how, import_outcome(outcome));
    ONCELOG_TRY_ASSIGN(const TransactionEnd end, coordinator->coordinator->end(producer, how));
    export_struct(export_identity(end.next, producer.transaction_version), next);
    return {};
  });
}

oncelog_error* oncelog_coordinator_end_async(oncelog_coordinator* coordinator,
                                             const char* transactional_id,
                                             const oncelog_identity* identity, int32_t outcome,
                                             oncelog_identity_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_TRY_ASSIGN(const EndTransaction how, import_outcome(outcome));
    const auto start = [&](auto callback) {
      coordinator->coordinator->end(producer, how, std::move(callback));
    };
    const auto convert = [version = producer.transaction_version](const TransactionEnd& end) {
      return export_identity(end.next, version);
    };
    return start_async(*coordinator, done, context, start, convert);
  });
}

oncelog_error* oncelog_coordinator_end_and_wait(oncelog_coordinator* coordinator,
                                                const char* transactional_id,
                                                const oncelog_identity* identity, int32_t outcome,
                                                oncelog_identity* next, int32_t* complete) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(next);
    ONCELOG_REQUIRE(complete);
    ONCELOG_TRY(check_struct("next", next));
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity, transactional_id));
    ONCELOG_TRY_ASSIGN(EndTransaction how, import_outcome(outcome));
    how.until_complete = true;
    ONCELOG_TRY_ASSIGN(const TransactionEnd end, coordinator->coordinator->end(producer, how));
    export_struct(export_identity(end.next, producer.transaction_version), next);
    *complete = end.complete ? 1 : 0;
    return {};
  });
}

oncelog_error* oncelog_coordinator_close(oncelog_coordinator* coordinator) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    const oncelog_coordinator held = *coordinator;  // a callback may free the handle
    return held.coordinator->close();
  });
}

void oncelog_coordinator_free(oncelog_coordinator* coordinator) {
  free_handle(coordinator);
}

oncelog_error* oncelog_log_note_refusal(oncelog_log* log, const oncelog_identity* identity,
                                        int32_t sequence) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity));
    log->log->note_refusal(producer.identity, sequence);
    return {};
  });
}

oncelog_error* oncelog_log_start_verification(oncelog_log* log, const oncelog_identity* identity,
                                              int32_t sequence, int64_t* guard) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(guard);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity));
    const auto [id, epoch] = producer.identity;
    return export_value(
        log->log->start_verification(id, epoch, sequence, producer.transaction_version), guard);
  });
}

oncelog_error* oncelog_log_start_verification_async(oncelog_log* log,
                                                    const oncelog_identity* identity,
                                                    int32_t sequence, oncelog_value_callback done,
                                                    void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("sequence", sequence, 0));
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity));
    return start_async(*log, done, context, [&](auto callback) {
      log->log->start_verification(producer.identity.id, producer.identity.epoch, sequence,
                                   producer.transaction_version, std::move(callback));
    });
  });
}

oncelog_error* oncelog_buffer_marker(const oncelog_identity* identity, int32_t outcome,
                                     int32_t coordinator_epoch, oncelog_buffer** buffer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(buffer);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity));
    ONCELOG_TRY_ASSIGN(const EndTransaction how, import_outcome(outcome));
    ONCELOG_TRY(check_range("coordinator_epoch", coordinator_epoch, 0));
    const EndTxnMarker marker{how.commit ? ControlType::kCommit : ControlType::kAbort,
                              coordinator_epoch};
    *buffer =
        new oncelog_buffer{make_end_txn_marker(producer.identity, marker, SystemClock().wall_ms()),
                           producer.transaction_version};
    return {};
  });
}

oncelog_error* oncelog_marker_parse(const oncelog_record* record, int32_t* outcome,
                                    int32_t* coordinator_epoch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(record);
    ONCELOG_REQUIRE(outcome);
    ONCELOG_REQUIRE(coordinator_epoch);
    ONCELOG_TRY_ASSIGN(const auto given, import_struct("record", record));
    RecordView view;
    view.offset = given.offset;
    ONCELOG_TRY_ASSIGN(view.key, import_bytes("key", given.key.data, given.key.size));
    ONCELOG_TRY_ASSIGN(view.value, import_bytes("value", given.value.data, given.value.size));
    ONCELOG_TRY_ASSIGN(const auto marker, decode_end_txn_marker(view));
    *outcome = 0;
    *coordinator_epoch = kNoCoordinatorEpoch;
    if (!marker) return {};
    *outcome = marker->type == ControlType::kCommit ? ONCELOG_COMMIT : ONCELOG_ABORT;
    *coordinator_epoch = marker->coordinator_epoch;
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
