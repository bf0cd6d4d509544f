// C functions for the coordinator and the offset store of a replicated broker.
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/identity.h"

struct oncelog_marker_request {
  std::function<void(oncelog::Status)> done;
};

struct oncelog_id_request {
  std::function<void(oncelog::Result<oncelog::ProducerIdBlock>)> done;
};

namespace oncelog::c {
namespace {

Result<CoordinatorCluster> import_cluster(const oncelog_cluster* cluster) {
  ONCELOG_REQUIRE(cluster);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("cluster", cluster));
  if (given.write_marker == nullptr) return invalid("write_marker", "is null");
  if (given.allocate_producer_ids == nullptr) return invalid("allocate_producer_ids", "is null");
  CoordinatorCluster services;
  if (given.timeout_ms != 0) services.timeout_ms = given.timeout_ms;
  services.write_marker = [given](const TopicPartition& partition, const TransactionMarker& marker,
                                  std::function<void(Status)> done) {
    const oncelog_partition name = export_name(partition);
    const oncelog_identity identity = export_identity(marker.producer, marker.transaction_version);
    given.write_marker(given.context, &name, &identity,
                       marker.commit ? ONCELOG_COMMIT : ONCELOG_ABORT, marker.coordinator_epoch,
                       new oncelog_marker_request{std::move(done)});
  };
  services.allocate_producer_ids = [given](std::function<void(Result<ProducerIdBlock>)> done) {
    given.allocate_producer_ids(given.context, new oncelog_id_request{std::move(done)});
  };
  if (given.partition_exists == nullptr) return services;
  services.partition_exists = [given](const TopicPartition& partition) {
    const oncelog_partition name = export_name(partition);
    return given.partition_exists(given.context, &name) != 0;
  };
  return services;
}

/// Keeps the codes that the coordinator distinguishes. It retries after any other.
Status import_marker_outcome(std::int32_t code) {
  if (code == ONCELOG_OK) return {};
  Error error = make_error(ErrorCode::kBusy, "the marker failed with code " + std::to_string(code));
  if (code == ONCELOG_ERR_NOT_FOUND) error.code = ErrorCode::kNotFound;
  if (code == ONCELOG_ERR_INVALID_PRODUCER_EPOCH) error.code = ErrorCode::kInvalidProducerEpoch;
  if (code == ONCELOG_ERR_COORDINATOR_FENCED) error.code = ErrorCode::kCoordinatorFenced;
  return error;
}

/// Without memory the reply is lost, and the calls that wait for it time out.
template <class Request, class MakeOutcome>
void reply_and_free(Request* request, const MakeOutcome& outcome) {
  const std::unique_ptr<Request> owned(request);
  oncelog_error_free(guarded([&]() -> Status {
    if (owned != nullptr) owned->done(outcome());
    return {};
  }));
}

}  // namespace

extern "C" {

oncelog_error* oncelog_coordinator_partition(const char* key, int32_t partition_count,
                                             int32_t* partition) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(key);
    ONCELOG_REQUIRE(partition);
    ONCELOG_TRY_ASSIGN(*partition, coordinator_partition(key, partition_count));
    return {};
  });
}

void oncelog_marker_request_reply(oncelog_marker_request* request, int32_t code) {
  reply_and_free(request, [code] { return import_marker_outcome(code); });
}

void oncelog_id_request_reply(oncelog_id_request* request, int64_t first, int64_t count) {
  reply_and_free(request, [first, count] { return ProducerIdBlock{first, count}; });
}

oncelog_error* oncelog_coordinator_open_replicated(oncelog_store* store,
                                                   const oncelog_config* config,
                                                   const oncelog_cluster* cluster,
                                                   oncelog_coordinator** coordinator) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(coordinator);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(CoordinatorOptions options, coordinator_options(config));
    ONCELOG_TRY_ASSIGN(options.cluster, import_cluster(cluster));
    ONCELOG_TRY_ASSIGN(auto opened, TransactionCoordinator::open(store->owner->store, options));
    *coordinator = new oncelog_coordinator{store->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_coordinator_load_async(oncelog_coordinator* coordinator, int32_t partition,
                                              int32_t partition_count, int32_t leader_epoch,
                                              oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    return start_async(*coordinator, done, context, [&](auto callback) {
      coordinator->coordinator->load({partition, partition_count, leader_epoch},
                                     std::move(callback));
    });
  });
}

oncelog_error* oncelog_coordinator_unload(oncelog_coordinator* coordinator, int32_t partition) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    coordinator->coordinator->unload(partition);
    return {};
  });
}

oncelog_error* oncelog_coordinator_set_under_min_isr(oncelog_coordinator* coordinator,
                                                     int32_t partition, int32_t is_under) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_TRY(check_range("is_under", is_under, 0, 1));
    coordinator->coordinator->set_under_min_isr(partition, is_under == 1);
    return {};
  });
}

oncelog_error* oncelog_offsets_open_replicated(oncelog_store* store, const oncelog_config* config,
                                               int64_t timeout_ms, oncelog_offsets** offsets) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(offsets);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(OffsetStoreOptions options, offset_store_options(config));
    options.replication = timeout_ms == 0 ? OffsetReplication() : OffsetReplication{timeout_ms};
    ONCELOG_TRY_ASSIGN(auto opened, OffsetStore::open(store->owner->store, options));
    *offsets = new oncelog_offsets{store->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_offsets_load_async(oncelog_offsets* offsets, int32_t partition,
                                          int32_t partition_count, int32_t leader_epoch,
                                          oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->load({partition, partition_count, leader_epoch}, std::move(callback));
    });
  });
}

oncelog_error* oncelog_offsets_unload(oncelog_offsets* offsets, int32_t partition) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    offsets->offsets->unload(partition);
    return {};
  });
}

oncelog_error* oncelog_offsets_set_under_min_isr(oncelog_offsets* offsets, int32_t partition,
                                                 int32_t is_under) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_TRY(check_range("is_under", is_under, 0, 1));
    offsets->offsets->set_under_min_isr(partition, is_under == 1);
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
